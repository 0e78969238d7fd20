/**
 * A real control plane of Kubernetes for tests: etcd, kube-apiserver with RBAC, and on request the controller manager. No pod runs,
 * and no controller gives a load balancer an address or accepts a route: tests write the status themselves.
 */
import { randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePort } from '../../e2e/overwatch-process.ts';
import { etcdMissing, startEtcd } from '../etcd-server.ts';
import { until } from '../until.ts';
import { type AdminClient, createAdminClient, type KubernetesObject } from './admin-client.ts';
import { type Daemon, flags, programsMissing, run, startDaemon } from './programs.ts';

/** For `skip`. */
export const kubernetesMissing = etcdMissing || programsMissing('kube-apiserver', 'kube-controller-manager', 'kubectl', 'helm');

export interface ControlPlaneOptions {
  /** Whether the controller manager runs. It writes EndpointSlices, and completes the deletion of namespaces. */
  readonly controllers?: boolean;
  /** Address of the API server. Default: 127.0.0.1. Only with another one does the Service `kubernetes` lead to it. */
  readonly address?: string;
  /** Further flags of kube-apiserver. */
  readonly flags?: readonly string[];
}

export interface Rule {
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  readonly verbs: readonly string[];
  readonly resourceNames?: readonly string[];
}

export interface AccountOptions {
  /** Default: `opengslb`, for both. */
  readonly name?: string;
  readonly namespace?: string;
  /** Rights in all namespaces, and in its own. */
  readonly clusterRules?: readonly Rule[];
  readonly rules?: readonly Rule[];
}

export interface ControlPlane extends AdminClient {
  /** `https://127.0.0.1:PORT` */
  readonly origin: string;
  readonly kubeconfig: string;
  /** KUBERNETES_SERVICE_HOST and _PORT, as a pod has them. */
  readonly podVariables: Readonly<Record<string, string>>;
  /** Variables with which kubectl and helm use this cluster. */
  readonly clientVariables: Readonly<Record<string, string>>;
  /** Both return standard output, and throw with the error output. */
  kubectl(words: readonly string[], input?: string): Promise<string>;
  helm(words: readonly string[], input?: string): Promise<string>;
  /**
   * Creates the namespace, the account and its rights, and returns a new folder with `token`, `ca.crt` and `namespace`. Another call
   * replaces the rights of the same account; the server takes a moment to revoke some.
   */
  serviceAccount(options?: AccountOptions): Promise<string>;
  /** Installs the definitions in the folder of `OPENGSLB_GATEWAY_API`, or else minimal ones, which set no defaults. */
  installGatewayApi(): Promise<void>;
  /**
   * Kills the API server, and the controller manager, which in a real cluster exits when it cannot renew its Lease. `startApiServer`
   * starts them again, on the same port and with the same objects.
   */
  stopApiServer(): Promise<void>;
  startApiServer(): Promise<void>;
  /** Stops it with SIGSTOP: connections stay open, and nothing responds. */
  pauseApiServer(): void;
  resumeApiServer(): void;
  close(): Promise<void>;
}

/** Cluster addresses. The first one belongs to the Service `kubernetes`. */
const serviceNetwork = '10.96.0.0/16';

const slowStart = { withinMs: 180_000, pause: 200 };

/** One key serves TLS and signs the tokens of service accounts. */
async function writeCredentials(folder: string, address: string, origin: string) {
  const [key, certificate, tokens, kubeconfig] = ['key', 'ca.crt', 'tokens', 'kubeconfig'].map((name) => join(folder, name)) as [
    string,
    string,
    string,
    string,
  ];
  await run([
    ...'openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=kubernetes'.split(' '),
    ...['-keyout', key, '-out', certificate, '-addext', `subjectAltName=IP:${address},IP:10.96.0.1,DNS:localhost`],
  ]);
  const token = randomBytes(16).toString('hex');
  writeFileSync(tokens, `${token},admin,1,system:masters\n`);
  const configuration = {
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': 'test',
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'admin' } }],
    clusters: [{ name: 'test', cluster: { server: origin, 'certificate-authority': certificate } }],
    users: [{ name: 'admin', user: { token } }],
  };
  writeFileSync(kubeconfig, JSON.stringify(configuration), { mode: 0o600 });
  return { key, certificate, tokens, kubeconfig, token, ca: readFileSync(certificate, 'utf8') };
}

export async function startControlPlane(options: ControlPlaneOptions = {}): Promise<ControlPlane> {
  const { address = '127.0.0.1' } = options;
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-kubernetes-'));
  const etcd = await startEtcd();
  const port = await freePort(address);
  const origin = `https://${address}:${port}`;
  const { key, certificate, tokens, kubeconfig, token, ca } = await writeCredentials(folder, address, origin);
  const admin = createAdminClient(origin, ca, token);
  const env = { KUBECONFIG: kubeconfig, HOME: folder };
  const kubectl = (words: readonly string[], input?: string) => run(['kubectl', ...words], { env, input });
  const serverFlags = flags({
    'etcd-servers': etcd.url,
    'bind-address': address,
    'advertise-address': address,
    'secure-port': port,
    // An endpoint cannot have a loopback address.
    'endpoint-reconciler-type': address.startsWith('127.') ? 'none' : 'lease',
    'service-cluster-ip-range': serviceNetwork,
    'tls-cert-file': certificate,
    'tls-private-key-file': key,
    'token-auth-file': tokens,
    'authorization-mode': 'RBAC',
    'service-account-issuer': origin,
    'service-account-key-file': certificate,
    'service-account-signing-key-file': key,
    'kubelet-preferred-address-types': 'InternalIP',
  });
  let server: Daemon | undefined;
  let controllers: Daemon | undefined;

  const whenServed = (path: string, daemon: Daemon) =>
    until(
      `${path} is served`,
      () => {
        daemon.assertRunning();
        return admin.request('GET', path).catch(() => undefined);
      },
      { ...slowStart, instead: daemon.output },
    );

  async function startApiServer(): Promise<void> {
    server = startDaemon(['kube-apiserver', ...serverFlags, ...(options.flags ?? [])]);
    await whenServed('/readyz', server);
    await whenServed('/api/v1/namespaces/default', server);
    if (options.controllers) await startControllers();
  }

  async function stopApiServer(): Promise<void> {
    await Promise.all([controllers?.kill(), server?.kill()]);
  }

  async function startControllers(): Promise<void> {
    const settings = { kubeconfig, 'leader-elect': false, 'secure-port': 0, 'root-ca-file': certificate };
    controllers = startDaemon(['kube-controller-manager', ...flags({ ...settings, 'service-account-private-key-file': key })]);
    await whenServed('/api/v1/namespaces/default/serviceaccounts/default', controllers);
  }

  async function close(): Promise<void> {
    admin.close();
    await stopApiServer();
    await etcd.remove();
    rmSync(folder, { recursive: true, force: true });
  }

  try {
    await startApiServer();
  } catch (error) {
    await close();
    throw error;
  }
  return {
    ...admin,
    origin,
    kubeconfig,
    podVariables: { KUBERNETES_SERVICE_HOST: address, KUBERNETES_SERVICE_PORT: String(port) },
    clientVariables: env,
    kubectl,
    helm: (words, input) => run(['helm', ...words], { env, input }),
    async serviceAccount(account = {}) {
      const accountFolder = mkdtempSync(join(folder, 'account-'));
      const files = { ...(await createAccount(admin, account)), 'ca.crt': ca };
      for (const [name, content] of Object.entries(files)) writeFileSync(join(accountFolder, name), content);
      return accountFolder;
    },
    async installGatewayApi() {
      const definitions = process.env.OPENGSLB_GATEWAY_API;
      if (definitions === undefined) await admin.apply(...gatewayKinds.map(minimalDefinition));
      else await kubectl(['apply', '--server-side', '--filename', definitions]);
      for (const { plural } of gatewayKinds) await whenServed(`/apis/${gatewayGroup}/v1/${plural}`, server!);
    },
    stopApiServer,
    startApiServer,
    pauseApiServer: () => server!.signal('SIGSTOP'),
    resumeApiServer: () => server!.signal('SIGCONT'),
    close,
  };
}

async function createAccount(admin: AdminClient, options: AccountOptions): Promise<{ token: string; namespace: string }> {
  const { name = 'opengslb', namespace = 'opengslb', clusterRules = [], rules = [] } = options;
  await admin.apply(
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } },
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name, namespace } },
  );
  const apiGroup = 'rbac.authorization.k8s.io';
  const roles = [
    { kind: 'ClusterRole', metadata: { name: `${namespace}-${name}` }, rules: clusterRules },
    { kind: 'Role', metadata: { name, namespace }, rules },
  ];
  for (const role of roles) {
    const binding = {
      kind: `${role.kind}Binding`,
      metadata: role.metadata,
      roleRef: { apiGroup, kind: role.kind, name: role.metadata.name },
      subjects: [{ kind: 'ServiceAccount', name, namespace }],
    };
    await admin.apply({ apiVersion: `${apiGroup}/v1`, ...role }, { apiVersion: `${apiGroup}/v1`, ...binding });
    const [rule] = role.rules;
    if (rule !== undefined) await until(`${role.kind} is active`, () => isAllowed(admin, name, namespace, rule));
  }
  const path = `/api/v1/namespaces/${namespace}/serviceaccounts/${name}/token`;
  const { status } = await admin.request<{ status: { token: string } }>('POST', path, { spec: { expirationSeconds: 86_400 } });
  return { token: status.token, namespace };
}

async function isAllowed(admin: AdminClient, name: string, namespace: string, rule: Rule): Promise<boolean> {
  const resourceAttributes = {
    namespace,
    group: rule.apiGroups[0],
    resource: rule.resources[0],
    verb: rule.verbs[0],
    name: rule.resourceNames?.[0],
  };
  const spec = { user: `system:serviceaccount:${namespace}:${name}`, resourceAttributes };
  const path = '/apis/authorization.k8s.io/v1/subjectaccessreviews';
  return (await admin.request<{ status: { allowed: boolean } }>('POST', path, { spec })).status.allowed;
}

const gatewayGroup = 'gateway.networking.k8s.io';

const gatewayKinds = [
  { kind: 'GatewayClass', plural: 'gatewayclasses', scope: 'Cluster' },
  { kind: 'Gateway', plural: 'gateways', scope: 'Namespaced' },
  { kind: 'HTTPRoute', plural: 'httproutes', scope: 'Namespaced' },
];

function minimalDefinition({ kind, plural, scope }: (typeof gatewayKinds)[number]): KubernetesObject {
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    // Groups below k8s.io require this annotation.
    metadata: { name: `${plural}.${gatewayGroup}`, annotations: { 'api-approved.kubernetes.io': 'unapproved, for tests' } },
    spec: {
      group: gatewayGroup,
      scope,
      names: { kind, plural },
      versions: [{ name: 'v1', served: true, storage: true, schema, subresources: { status: {} } }],
    },
  };
}
