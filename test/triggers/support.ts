/** What the tests of triggers share: users, triggers, and a bridge that serves the alarm endpoint on loopback. */
import { mkdtemp, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { API_VERSION, GROUP } from '../../api/core/group.js';
import type { DRTrigger, DRTriggerSpec } from '../../api/plan/schema/trigger.js';
import { ALARM_AUDIENCE, TRIGGER_LABEL } from '../../api/plan/triggers/names.js';
import type { DRPlanExecution } from '../../api/plan/types.js';
import type { KubeObject } from '../../kube/object.js';
import { CertificateAuthority } from '../../local/control-plane/certificates.js';
import { reservePort } from '../../scripts/test-port.js';
import { createAccount, grant } from '../support/accounts.js';
import type { RbacRule } from '../support/accounts.js';
import { poll } from '../support/poll.js';
import { condition } from '../support/stack.js';
import type { Stack } from '../support/stack.js';
import { restartDeadComponents, stop } from '../support/stack-processes.js';

export const allow = (resource: string, ...verbs: string[]): RbacRule => ({
  apiGroups: [GROUP],
  resources: [resource],
  verbs,
});

/** Lets a user write triggers and executions, and gives the user these verbs on plans. */
export async function addUser(
  { kube, namespace }: Stack,
  name: string,
  ...planVerbs: string[]
): Promise<void> {
  const rules = [
    allow('drtriggers', 'get', 'create', 'patch'),
    allow('drplanexecutions', 'get', 'create', 'patch'),
    allow('drplans', 'get', ...planVerbs),
  ];
  await grant(kube, { namespace, name }, rules, { kind: 'User', name });
}

export const keyIn = ({ namespace }: Stack, kind: string, name: string) => ({
  apiVersion: API_VERSION,
  kind,
  namespace,
  name,
});

export const createTrigger = (stack: Stack, user: string, name: string, spec: DRTriggerSpec) =>
  stack.kube.as({ user }).create<DRTrigger>({
    apiVersion: API_VERSION,
    kind: 'DRTrigger',
    metadata: { name, namespace: stack.namespace },
    spec,
  });

export const awaitTrigger = (stack: Stack, name: string, isDone: (trigger: DRTrigger) => unknown) =>
  poll(async () => (await stack.kube.get<DRTrigger>(keyIn(stack, 'DRTrigger', name)))!, isDone);

/** Waits until the condition Active has this reason. */
export const awaitActiveReason = (stack: Stack, name: string, reason: string) =>
  awaitTrigger(stack, name, (trigger) => condition(trigger, 'Active')?.reason === reason);

export async function listTriggered({ kube, namespace }: Stack, trigger: string): Promise<DRPlanExecution[]> {
  const type = { apiVersion: API_VERSION, kind: 'DRPlanExecution' };
  return (await kube.list<DRPlanExecution>(type, { namespace, labelSelector: `${TRIGGER_LABEL}=${trigger}` }))
    .items;
}

/** Waits for an Event with this reason on an object, and returns its note. */
export async function awaitEvent({ kube, namespace }: Stack, name: string, reason: string): Promise<string> {
  type Event = KubeObject & { regarding: { name: string }; reason: string; note: string };
  const event = await poll(async () => {
    const { items } = await kube.list<Event>(
      { apiVersion: 'events.k8s.io/v1', kind: 'Event' },
      { namespace },
    );
    return items.find((one) => one.regarding.name === name && one.reason === reason);
  });
  return event!.note;
}

/** Creates a ServiceAccount that may fire the triggers of the namespace, or may not. */
export const addSender = ({ kube, namespace }: Stack, name: string, mayFire = true): Promise<void> =>
  createAccount(kube, { namespace, name }, [allow('drtriggers', mayFire ? 'fire' : 'get')]);

export async function issueToken({ kube, namespace }: Stack, account: string, audiences = [ALARM_AUDIENCE]) {
  const { status } = await kube.raw<{ status: { token: string } }>({
    method: 'POST',
    path: `/api/v1/namespaces/${namespace}/serviceaccounts/${account}/token`,
    body: { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec: { audiences } },
  });
  return status.token;
}

export interface AlarmEndpoint {
  /** The URL without namespace and trigger. */
  url: string;
  /** The CA certificate in PEM format. */
  ca: string;
  /** A temporary folder for the test's own files. */
  folder: string;
  /** Starts the bridge again after it was killed. */
  restart(): Promise<void>;
}

/** Replaces the stack's bridge with one that serves the alarm endpoint. */
export async function serveAlarmEndpoint(): Promise<AlarmEndpoint> {
  const folder = await mkdtemp(join(tmpdir(), 'drover-alarms-'));
  const authority = await CertificateAuthority.open(folder, 'alarm-ca');
  const pair = await authority.issue({
    name: 'alarms',
    commonName: 'alarms',
    hosts: ['127.0.0.1'],
    usage: ['server'],
  });
  const files = { cert: join(folder, 'tls.crt'), key: join(folder, 'tls.key') };
  await Promise.all([writeFile(files.cert, pair.cert), writeFile(files.key, pair.key)]);
  const port = String(await reservePort());
  const restart = async (): Promise<void> => {
    await stop('bridge');
    await restartDeadComponents({
      DROVER_ALARM_PORT: port,
      DROVER_ALARM_CERT: files.cert,
      DROVER_ALARM_KEY: files.key,
    });
  };
  await restart();
  return { url: `https://127.0.0.1:${port}/alarms/v1`, ca: authority.certificate, folder, restart };
}

/** A trigger that proposes an Emergency run of a plan, with the alert's label `site` as the parameter `from`. */
export const buildAlarmSpec = (planRef: string): DRTriggerSpec => ({
  planRef,
  runMode: 'Emergency',
  alarm: { matchLabels: { alertname: 'SiteDown' }, paramsFrom: [{ name: 'from', label: 'site' }] },
  approval: { approvers: { users: ['alice', 'bob'] } },
});

/** Creates a plan that sends one request to `URL/PLAN/FROM`. */
export const createFailoverPlan = (stack: Stack, name: string, url: string) =>
  stack.simplePlan(
    name,
    [{ name: 'switch', type: 'HTTP', http: { url: `${url}/${name}/{{ .params.from }}`, method: 'POST' } }],
    { workflow: { parameters: [{ name: 'from', default: 'unknown' }] } },
  );
