/** What can be seen from outside a node. A look lets something happen in the world, and notes for each site what the node then does. */
import { DNSSEC_OK, decode, encode } from 'dns-packet';
import { sorted } from '../../../src/base/plain-data.ts';
import { addresses } from '../installation.ts';
import { clients, type Scene } from './scene.ts';
import { name, type Site, valueAt, zone } from './sites.ts';

export type Note = (label: string, view: (site: Site) => unknown) => Promise<void>;
export type Look = (scene: Scene, note: Note) => Promise<void>;

const selections = 12;

/** What a look has noted for each site. */
export async function seenIn(scene: Scene, look: Look): Promise<Map<Site, Record<string, unknown>>> {
  const seen = new Map(scene.sites.map((site) => [site, {}]));
  await scene.world.pass(phaseMs);
  await look(scene, async (label, view) => {
    for (const [site, notes] of seen) notes[label] = await view(site);
  });
  return seen;
}

function recordText({ name: owner, type, ttl, data, options }): string {
  if (type === 'OPT') return options.map((option) => `option ${option.code} ${option.data.toString('hex')}`).join(' ');
  if (type === 'RRSIG') return `${owner} RRSIG ${data.algorithm}`;
  // The serial is a time, and each node draws its own key.
  const isOwn = (key: string) => key === 'serial' || (key === 'key' && data.flags === 257);
  const text = JSON.stringify(data, (key, value) => (isOwn(key) ? undefined : value));
  return `${owner} ${ttl} ${type} ${Buffer.isBuffer(data) ? data.toString('hex') : text}`;
}

/** Each response that the client can get, with its share. */
export function responses(
  { hosts }: Scene,
  question: string,
  type = 'A',
  client: string = clients.unknown,
  options: readonly object[] = [],
) {
  const additionals = [{ type: 'OPT', name: '.', udpPayloadSize: 1_232, flags: DNSSEC_OK, options }];
  const packet = encode(Object({ type: 'query', id: 7, questions: [{ type, name: question }], additionals }));
  const counts = Map.groupBy(hosts.ns1.dns()?.ask(packet, client, selections) ?? [], (response) => response.toString('latin1'));
  return Array.from(counts.values(), (same) => {
    const { rcode, answers, authorities, additionals: further } = Object(decode(same[0]));
    return `${same.length}/${selections} ${rcode} ${[...answers, ...authorities, ...further].map(recordText).join(', ')}`;
  }).sort();
}

const namesOf = ({ before, after }: Site): string[] => [
  ...new Set<string>([before, after].flatMap(({ domains }) => domains.flatMap((domain) => [domain.name, ...(domain.aliases ?? [])]))),
];

const answersFor = (scene: Scene, from: readonly string[]) => (site: Site) =>
  namesOf(site).flatMap((each) =>
    from.flatMap((client) => ['A', 'AAAA'].map((type) => responses(scene, each.replace('*', 'any'), type, client))),
  );

/** The function returns the checks that a site has got since its last call, and whether the last two came within three seconds. */
function watchChecks({ world }: Scene) {
  const arrivals = new Map<string, number[]>();
  world.servers.onCheck((check, source) => {
    const text = JSON.stringify(sorted(check));
    if (source === addresses.ns1) arrivals.set(text, [world.now(), ...(arrivals.get(text) ?? [])]);
  });
  return (site: Site, isTimed = true) =>
    [...arrivals.keys()]
      .filter(site.isIn)
      .sort()
      .map((text) => {
        const [last = 0, previous = 0] = arrivals.get(text) ?? [];
        arrivals.delete(text);
        return isTimed && last - previous < 3_000 ? `${text} often` : text;
      });
}

/** Long enough for two scheduled checks, after which a name loses its last address too. */
export const phaseMs = 11_000;

/** Only the sites that test the handling of failures have one, because an outage costs more than all else. */
export const requests: Look = async (scene, note) => {
  const checks = watchChecks(scene);
  const answers = answersFor(scene, [clients.unknown]);
  const failing = scene.sites.filter(({ title }) => /threshold|retry|at_least|outlier/.test(title));
  await scene.world.pass(phaseMs);
  await note('checks', checks);
  await note('answers', answers);
  if (failing.length === 0) return;
  const end = scene.fail(['10.0.1.1'], failing);
  await scene.world.pass(phaseMs);
  await note('checks after a failure', (site) => checks(site, site.title.includes('retry')));
  await note('answers after a failure', answers);
  end();
  await scene.world.pass(phaseMs);
  // Whether an outlier is held depends on the moments of its checks.
  await note('answers after the recovery', (site) => site.title.includes('outlier') || answers(site));
};

export const outage: Look = async (scene, note) => {
  const answers = answersFor(scene, [clients.unknown]);
  async function phase(label: string): Promise<void> {
    await scene.world.pass(phaseMs);
    await note(`answers while ${label}`, answers);
  }
  await note('answers', answers);
  const endFirst = scene.fail(['10.0.1.1']);
  await phase('one server fails');
  endFirst();
  await phase('it works again');
  const endAll = scene.fail();
  await phase('all servers fail');
  endAll();
};

export const slowing: Look = async (scene, note) => {
  await note('answers', answersFor(scene, [clients.unknown]));
  scene.world.servers.disturb(
    scene.sites.map(({ own }) => own({ address: '10.0.1.1', port: 80 })),
    { kind: 'slow', byMs: 500 },
  );
  await scene.world.pass(3 * phaseMs);
  await note('answers while one server is slow', answersFor(scene, [clients.unknown]));
};

export const statusPage: Look = async ({ request }, note) => {
  const { body } = await request('ns1', 'http://127.0.0.1:8090/');
  await note('status page', ({ own }) => body.includes(own(name)));
};

export const both =
  (...looks: readonly Look[]): Look =>
  async (scene, note) => {
    for (const [index, look] of looks.entries()) await look(scene, (label, view) => note(`${index + 1}. ${label}`, view));
  };

/** A name that all sites share loses one server, and then the other. The texts are left out, because they name recent changes. */
export const messages: Look = async (scene, note) => {
  scene.world.network.cut({ from: 'ns2', to: 'client' });
  for (const address of ['10.0.0.1', '10.0.0.2']) {
    scene.received.length = 0;
    scene.fail([address]);
    await scene.world.pass(2 * phaseMs);
    await note(`messages after the loss of ${address}`, (site) => {
      const forms = scene.received
        .filter(({ head }) => site.isIn(head))
        .map(({ head, body }) => [head, ...new Set(body.match(/"\w+":|[\w-]*marked[\w-]*/g))].join(' '));
      return [...new Set(forms)].sort().map((form) => `${form}${forms.filter((each) => each === form).length > 2 ? ', repeated' : ''}`);
    });
  }
};

export const locations: Look = (scene, note) => note('answers', answersFor(scene, Object.values(clients)));

export const records: Look = (scene, note) =>
  note('records', ({ before, after }) =>
    [before, after]
      .flatMap((file) => valueAt(file, 'dns.zones[].records'))
      .map(({ name: owner, type }) => {
        const asked = { ALIAS: 'A', SVCB: 'UNKNOWN_64', HTTPS: 'UNKNOWN_65' }[type] ?? type.replace('TYPE', 'UNKNOWN_');
        return responses(scene, owner === '@' ? zone : `${owner}.${zone}`, asked);
      }),
  );

export const query =
  (question = name, type = 'A', options: readonly object[] = []): Look =>
  (scene, note) =>
    note(`${question} ${type}`, (site) => responses(scene, site.own(question), type, clients.unknown, options));
