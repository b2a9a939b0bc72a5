/** What the drill demo needs around Drover: two users, an alert sender and the API server's audit log. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Agent, fetch } from 'undici';
import { GROUP, PLURALS } from '../../api/core/group.js';
import { ALARM_AUDIENCE } from '../../api/plan/triggers/names.js';
import type { KubeClient } from '../../kube/client.js';
import { CertificateAuthority } from '../../local/control-plane/certificates.js';
import { parseKubeconfig, renderKubeconfig } from '../../local/kubeconfig.js';
import type { DataPaths } from '../../local/data/paths.js';
import { choosePorts } from '../../local/network/ports.js';
import { displayPath } from '../../runtime/shipped-path.js';
import { NAMESPACE } from '../shop.js';

const ALARM_CA = 'alarm-ca';

/** Enables the audit log and the bridge's alarm endpoint for the `drover up` that follows. */
export async function configureEnvironment(paths: DataPaths): Promise<void> {
  const rule = {
    level: 'Request',
    verbs: ['patch'],
    resources: [{ group: GROUP, resources: [PLURALS.DRPlanExecution] }],
  };
  const policy = {
    apiVersion: 'audit.k8s.io/v1',
    kind: 'Policy',
    omitStages: ['RequestReceived'],
    rules: [rule],
  };
  await writeFile(paths.auditPolicy, JSON.stringify(policy));
  const authority = await CertificateAuthority.open(paths.pki, ALARM_CA);
  await authority.issue({ name: 'alarms', commonName: 'alarms', hosts: ['127.0.0.1'], usage: ['server'] });
  const { port } = await choosePorts({ names: ['port'], remembered: {}, keep: () => false });
  Object.assign(process.env, {
    DROVER_ALARM_HOST: '127.0.0.1',
    DROVER_ALARM_PORT: String(port),
    DROVER_ALARM_CERT: join(paths.pki, 'alarms.crt'),
    DROVER_ALARM_KEY: join(paths.pki, 'alarms.key'),
  });
}

export interface DemoUser {
  name: string;
  kubeconfig: string;
}

/** Issues a client certificate for a member of the group `shop-on-duty`. */
export async function createUser(paths: DataPaths, name: string): Promise<DemoUser> {
  const authority = await CertificateAuthority.open(paths.pki, 'ca');
  const pair = await authority.issue({
    name,
    commonName: name,
    organizations: ['shop-on-duty'],
    usage: ['client'],
  });
  const { server, ca } = parseKubeconfig(await readFile(paths.kubeconfig, 'utf8'));
  const file = join(paths.root, `${name}.kubeconfig`);
  await writeFile(file, renderKubeconfig({ name: 'demo', server, ca, user: name, ...pair }), { mode: 0o600 });
  return { name, kubeconfig: displayPath(file) };
}

/**
 * Sends a firing alert as Alertmanager would.
 *
 * @returns the name of the proposal
 */
export async function sendAlert(
  { kube, paths }: { kube: KubeClient; paths: DataPaths },
  trigger: string,
  labels: Record<string, string>,
): Promise<string> {
  const { status } = await kube.raw<{ status: { token: string } }>({
    method: 'POST',
    path: `/api/v1/namespaces/${NAMESPACE}/serviceaccounts/alertmanager/token`,
    body: {
      apiVersion: 'authentication.k8s.io/v1',
      kind: 'TokenRequest',
      spec: { audiences: [ALARM_AUDIENCE] },
    },
  });
  const { certificate: ca } = await CertificateAuthority.open(paths.pki, ALARM_CA);
  const alerts = [{ status: 'firing', labels, startsAt: new Date().toISOString() }];
  const response = await fetch(
    `https://127.0.0.1:${process.env.DROVER_ALARM_PORT}/alarms/v1/${NAMESPACE}/${trigger}`,
    {
      method: 'POST',
      headers: { authorization: `Bearer ${status.token}` },
      body: JSON.stringify({ version: '4', groupKey: 'demo', status: 'firing', alerts }),
      dispatcher: new Agent({ connect: { ca } }),
    },
  );
  const { execution, message } = (await response.json()) as { execution?: string; message?: string };
  if (execution === undefined) throw new Error(`the alert was not proposed (${response.status}): ${message}`);
  return execution;
}

interface AuditEvent {
  user: { username: string };
  objectRef: { name: string };
  responseStatus: { code: number };
  requestObject?: { metadata?: { annotations?: Record<string, string> } };
}

/** Lists the requests that the API server accepted from users for an execution, such as `retry by on-call`. */
export async function readAuditLog(paths: DataPaths, execution: string): Promise<string[]> {
  const lines = (await readFile(paths.auditLog, 'utf8')).trim().split('\n');
  return lines
    .map((line) => JSON.parse(line) as AuditEvent)
    .filter(({ objectRef, responseStatus }) => objectRef.name === execution && responseStatus.code === 200)
    .flatMap(({ user, requestObject }) =>
      Object.keys(requestObject?.metadata?.annotations ?? {}).map(
        (annotation) => `${annotation.replace(`${GROUP}/`, '')} by ${user.username}`,
      ),
    );
}
