/** Writes the dashboard with a bundle in it as one HTML file, which needs no server and no other file. */
import { readReportTemplate } from '../../api/http/dashboard-pages.ts';
import type { Io } from '../io.ts';
import { CommandFailure, exitCodes } from './failure.ts';
import { withNewFile } from './new-file.ts';

const placeOfBundle = '<!-- BUNDLE -->';
/** A multiple of three, so that parts in Base64 can be joined. */
const bytesAtOnce = 3 * 64 * 1024;

/** `source`: a bundle or an export. Rejects if the page exists. */
export async function writeReportPage(io: Io, source: string, page: string): Promise<void> {
  const template = await io.time.waitFor(readReportTemplate()).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT') throw error;
    throw new CommandFailure(
      'this program was built without the dashboard',
      exitCodes.failed,
      'run "npm run build", then repeat the command',
    );
  });
  const [before = '', after = ''] = template.split(placeOfBundle);
  await withNewFile(io, page, async (write) => {
    await write(`${before}<script type="application/x-opengslb-bundle">`);
    let rest = Buffer.alloc(0);
    for await (const chunk of io.files.createReadStream(source, { highWaterMark: bytesAtOnce })) {
      const bytes = Buffer.concat([rest, chunk as Buffer]);
      const whole = bytes.length - (bytes.length % 3);
      await write(bytes.toString('base64', 0, whole));
      rest = bytes.subarray(whole);
    }
    await write(`${rest.toString('base64')}</script>${after}`);
  });
}
