/** The demo's servers. */

export const service = 'app.demo.local';
export const ttlSeconds = 2;
/** Where the overwatch listens: DNS and the API. */
export const overwatchAddress = '127.0.0.1';

export interface DemoServer {
  readonly name: string;
  readonly address: string;
}

export const web1: DemoServer = { name: 'web1', address: '127.0.0.21' };
export const web2: DemoServer = { name: 'web2', address: '127.0.0.22' };
export const web3: DemoServer = { name: 'web3', address: '127.0.0.23' };
export const servers = [web1, web2, web3] as const;

export interface Ports {
  readonly web: number;
  readonly dns: number;
  readonly api: number;
}

/** Required by an overwatch without DNSSEC. */
export const unsignedAcknowledgment =
  'I understand that disabling DNSSEC removes cryptographic authentication of DNS responses and allows DNS spoofing attacks against my zones';
