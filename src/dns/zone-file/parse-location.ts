/** The data of a LOC record (RFC 1876 sections 2 and 3), such as `52 22 23.000 N 4 53 32.000 E -2.00m 1m 10000m 10m`. */
import { shownWord } from './presentation.ts';
import { RecordError } from './zone-source.ts';

const angle = String.raw`(\d{1,3}(?: [0-5]?\d(?: [0-5]?\d(?:\.\d{0,3})?)?)?)`;
const meters = String.raw`\d{1,8}(?:\.\d{0,2})?m?`;
const location = new RegExp(`^${angle} ([NS]) ${angle} ([EW]) (-?${meters}(?: ${meters}){0,3})$`);

const thousandthsPerDegree = 3_600_000;
/** Altitudes begin 100 km below the reference spheroid. */
const baseCentimeters = 10_000_000;

/** In thousandths of a second of arc. */
function thousandthsOf(text: string): number {
  const [degrees = 0, minutes = 0, seconds = 0] = text.split(' ').map(Number);
  return Math.round(((degrees * 60 + minutes) * 60 + seconds) * 1_000);
}

/** The first digit, and the power of ten. */
const precisionByte = (centimeters: number): number => Number(String(centimeters)[0]) * 16 + String(centimeters).length - 1;

export function parseLocation(text: string): Buffer {
  const [match, north = '', pole, east = '', side, lengths = ''] = location.exec(text) ?? [];
  const [latitude, longitude] = [thousandthsOf(north), thousandthsOf(east)];
  const [altitude = 0, size = 100, horizontal = 1_000_000, vertical = 1_000] = lengths
    .split(' ')
    .map((each) => Math.round(Number.parseFloat(each) * 100));
  const height = altitude + baseCentimeters;
  const isOnEarth = latitude <= 90 * thousandthsPerDegree && longitude <= 180 * thousandthsPerDegree && height >= 0 && height < 2 ** 32;
  if (match === undefined || !isOnEarth) throw new RecordError(`${shownWord(text)} is no location such as 52 22 23 N 4 53 32 E 2m`);
  const rdata = Buffer.alloc(16);
  rdata.set([size, horizontal, vertical].map(precisionByte), 1);
  rdata.writeUInt32BE(2 ** 31 + (pole === 'N' ? latitude : -latitude), 4);
  rdata.writeUInt32BE(2 ** 31 + (side === 'E' ? longitude : -longitude), 8);
  rdata.writeUInt32BE(height, 12);
  return rdata;
}
