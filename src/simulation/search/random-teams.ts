/** The teams of a search. A team has a token for one name, and sometimes tries to change another one. */
import { anyAddress, anyOverwatch, type GroupStep, type RandomScene, type StepKind } from './scene.ts';

/** The names of clusters are in no file. */
function ofTeam(scene: RandomScene, words: Omit<NonNullable<GroupStep['team']>, 'on' | 'name'>): readonly GroupStep[] {
  return scene.domain === scene.template ? [{ team: { on: anyOverwatch(scene), name: scene.domain.name, ...words } }] : [];
}

function otherName({ oneOf, configuration, domain }: RandomScene): string | undefined {
  return oneOf(configuration.domains.filter(({ name }) => name !== domain.name))?.name;
}

export const teamKinds = {
  'a team applies its file': (scene) =>
    ofTeam(scene, { ttl: 1 + scene.upTo(9), ...scene.perhaps(0.4, { without: anyAddress(scene) }), force: scene.chance(0.5) }),
  'the file of a team has another name': (scene) => {
    const other = otherName(scene);
    return other === undefined ? [] : ofTeam(scene, { ttl: 1 + scene.upTo(9), also: other, force: true });
  },
  'a team runs a command': (scene) => {
    const { oneOf, domain } = scene;
    const name = oneOf([domain.name, otherName(scene) ?? domain.name]);
    const target = oneOf([anyAddress(scene), ...domain.regions]);
    const commands = [`drain ${target} --expires-in 1m`, `drain ${target} --service ${name} --expires-in 1m`, `domains set ${name} ttl=7`];
    return ofTeam(scene, { command: `${oneOf(commands)} --force --reason work` });
  },
} satisfies Readonly<Record<string, StepKind>>;
