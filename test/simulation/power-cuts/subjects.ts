/** What operators change while the power fails: for each subject a command that gives it a new value, and one that reads the value. */
import { addresses, type HostName, service, zone } from '../installation.ts';

export interface Subject {
  readonly name: string;
  /** Where its command runs. All of these hosts must have the same value in the end. */
  readonly hosts: readonly HostName[];
  /** The command, and the value that it leads to. `count` is new each time. */
  readonly change: (count: number, before: unknown) => readonly [line: string, value: unknown];
  /** Runs on both overwatches before each change, while they cannot reach each other. */
  readonly reset?: string;
  readonly command: string;
  readonly valueIn: (output: never) => unknown;
}

const overwatches = ['ns1', 'ns2'] as const;

const record = (name: string): Subject => ({
  name,
  hosts: overwatches,
  change: (count) => [`records set ${name} A 10.0.${(count >> 8) & 255}.${count & 255}`, `10.0.${(count >> 8) & 255}.${count & 255}`],
  command: 'records list',
  valueIn: ({ record_sets: sets }) => sets.find((set) => set.name === name)?.records[0].address,
});

const override: Subject = {
  name: 'the override',
  hosts: overwatches,
  change: (count, before) =>
    before === undefined
      ? [`overrides set ${service} ${addresses.web4} down --reason r${count} --force`, `r${count}`]
      : [`overrides clear ${service} ${addresses.web4} --reason r${count}`, undefined],
  command: 'overrides list',
  valueIn: ({ overrides }) => overrides[0]?.reason,
};

const token: Subject = {
  name: 'the API token',
  hosts: overwatches,
  change: (count, before) =>
    before === undefined ? [`tokens create t${count} --role viewer`, `t${count}`] : [`tokens revoke ${before}`, undefined],
  command: 'tokens list',
  valueIn: ({ tokens }) => tokens.find(({ source, status }) => source === 'shared' && status === 'valid')?.name,
};

/** A key counts only with its private part. */
const rotation: Subject = {
  name: 'the zone keys',
  hosts: ['ns1'],
  change: () => [`dnssec rotate ${zone}`, 2],
  reset: `dnssec abort ${zone} --reason test`,
  command: 'dnssec keys',
  valueIn: ({ keys }) => keys.filter(({ can_sign, stage }) => can_sign && ['active', 'published'].includes(stage)).length,
};

const drain: Subject = {
  name: 'the drain of web1',
  hosts: ['web1'],
  change: (count, before) => (before === undefined ? [`drain on --reason r${count}`, `r${count}`] : ['drain off', undefined]),
  command: 'agent status',
  valueIn: ({ drains }) => drains[0]?.reason,
};

const pause: Subject = {
  name: 'the pause of the monitor',
  hosts: ['ns3'],
  change: (count, before) =>
    before === undefined ? [`monitors pause shop --for 24h --reason r${count}`, `r${count}`] : ['monitors resume shop', undefined],
  command: 'monitors list',
  valueIn: ({ monitors }) => monitors[0].pause?.reason,
};

export const subjects = [record(`one.${zone}`), record(`two.${zone}`), override, token, rotation, drain, pause];
