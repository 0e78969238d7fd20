/**
 * Finds free ports on the demo's addresses, below the range that the kernel uses for outgoing connections, so that a killed server
 * can bind its port again.
 */
import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { createServer } from 'node:net';
import { DemoError } from './demo-error.ts';

const portMin = 20_000;
const portMax = 32_000;
const triesMax = 50;

/** A port that is free on every one of the addresses, for TCP and for UDP. */
export async function freePort(addresses: readonly string[]): Promise<number> {
  for (let tries = 0; tries < triesMax; tries += 1) {
    const port = randomInt(portMin, portMax);
    const trials = addresses.flatMap((address) => [bindTcp(address, port), bindUdp(address, port)]);
    const codes = await Promise.all(trials);
    const missing = addresses.filter((_, index) => codes[2 * index] === 'EADDRNOTAVAIL');
    if (missing.length > 0) throw addressMissing(missing);
    if (codes.every((code) => code === undefined)) return port;
  }
  throw new DemoError(
    'no-free-port',
    `no free port: tried ${triesMax} ports between ${portMin} and ${portMax} on ${addresses.join(', ')}`,
    'stop the programs that use these ports, or run the demo again',
  );
}

/** A different free port for each name. */
export async function freePorts<Name extends string>(names: readonly Name[], addresses: readonly string[]): Promise<Record<Name, number>> {
  const chosen = new Set<number>();
  while (chosen.size < names.length) chosen.add(await freePort(addresses));
  return Object.fromEntries([...chosen].map((port, index) => [names[index], port]));
}

/** The command that adds an address to the loopback interface. Linux has all of 127.0.0.0/8 by default. */
const addressCommands: Readonly<Partial<Record<NodeJS.Platform, (address: string) => string>>> = {
  darwin: (address) => `sudo ifconfig lo0 alias ${address}`,
  linux: (address) => `sudo ip address add ${address}/32 dev lo`,
};

export function addressMissing(addresses: readonly string[], platform: NodeJS.Platform = process.platform): DemoError {
  const command = addressCommands[platform];
  const remedy = command === undefined ? 'add them to the loopback interface' : addresses.map(command).join(' && ');
  return new DemoError('address-missing', `missing loopback addresses: ${addresses.join(', ')}`, remedy);
}

/** The error code; undefined if the port is free. */
function bindTcp(address: string, port: number): Promise<string | undefined> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? 'unknown'));
    server.listen(port, address, () => server.close(() => resolve(undefined)));
  });
}

function bindUdp(address: string, port: number): Promise<string | undefined> {
  return new Promise((resolve) => {
    const socket = createSocket(address.includes(':') ? 'udp6' : 'udp4');
    socket.once('error', (error: NodeJS.ErrnoException) => {
      socket.close();
      resolve(error.code ?? 'unknown');
    });
    socket.bind(port, address, () => socket.close(() => resolve(undefined)));
  });
}
