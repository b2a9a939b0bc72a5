/** Decides whether an installation has a bridge, a worker and a Temporal server, from the evidence that `doctor` got. */
import type { DoctorFinding } from '../../../local/finding.js';
import type { Pollers } from '../../../temporal/runs.js';

/** A result, or the reason why it could not be read. */
export type Evidence<T> = { kind: 'read'; value: T } | { kind: 'unknown'; why: string };

export interface DeploymentHealth {
  component: string;
  namespace: string;
  name: string;
  ready: number;
  desired: number;
}

/** The result of connecting to Temporal from this machine. */
export type TemporalProbe =
  | { kind: 'no-address' }
  | { kind: 'failed'; why: string }
  | { kind: 'connected'; address: string; namespace: string; pollers: Evidence<Pollers[]> };

export interface InstallationEvidence {
  deployments: Evidence<DeploymentHealth[]>;
  temporal: TemporalProbe;
  /** Whether a bridge's last check of Temporal succeeded. */
  bridgeReachesTemporal: Evidence<boolean>;
  /** Whether a bridge has just renewed its Lease, which it does wherever it runs. */
  bridgeHoldsLease: Evidence<boolean>;
  now: Date;
}

type Component = Pollers['program'];

/** An idle process renews its poll every minute. Temporal keeps listing it for five minutes after it has stopped. */
const MAX_POLL_AGE_SECONDS = 120;
const ADDRESS_ADVICE = 'pass --temporal HOST:PORT, and set TEMPORAL_NAMESPACE';

export function evaluateComponents(evidence: InstallationEvidence): DoctorFinding[] {
  return [
    evaluateComponent('bridge', evidence),
    evaluateComponent('worker', evidence),
    evaluateTemporal(evidence),
  ];
}

/** A Deployment shows a stopped process at once, but only a poll shows that a ready one takes work. */
function evaluateComponent(subject: Component, evidence: InstallationEvidence): DoctorFinding {
  const { deployments, temporal, now } = evidence;
  const deployed = evaluateDeployments(subject, deployments);
  const polled =
    temporal.kind === 'connected' && temporal.pollers.kind === 'read'
      ? evaluatePollers(subject, temporal.pollers.value, temporal.namespace, now)
      : undefined;
  if (deployed === undefined) return polled ?? evaluateUnseenComponent(subject, evidence);
  if (deployed.level === 'problem' || polled?.level !== 'problem') return deployed;
  return {
    ...polled,
    message: `${polled.message}, although ${deployed.message}`,
    advice: `check the ${subject}'s log, and that it uses the same Temporal server and TEMPORAL_NAMESPACE as this command`,
  };
}

/** Without a Deployment and without a list of pollers, only a bridge's Lease shows components outside the cluster. */
function evaluateUnseenComponent(subject: Component, evidence: InstallationEvidence): DoctorFinding {
  const { deployments, temporal, bridgeHoldsLease: lease } = evidence;
  const hasBridge = lease.kind === 'read' && lease.value;
  if (subject === 'bridge' && hasBridge) return { subject, level: 'ok', message: 'is renewing its Lease' };
  const mayRunOutside =
    (hasBridge || lease.kind === 'unknown') && evaluateDeployments('bridge', deployments) === undefined;
  if (deployments.kind === 'read' && !mayRunOutside)
    return {
      subject,
      level: 'problem',
      message: `the cluster has no ${subject} Deployment`,
      advice: `deploy one; if the ${subject} runs outside the cluster, ${ADDRESS_ADVICE}`,
    };
  const inCluster =
    deployments.kind === 'read' ? `the cluster has no ${subject} Deployment` : deployments.why;
  const inTemporal =
    temporal.kind === 'connected' && temporal.pollers.kind === 'unknown'
      ? temporal.pollers.why
      : 'there is no connection to Temporal';
  return {
    subject,
    level: 'not-checked',
    message: `${inCluster}, and ${inTemporal}`,
    advice: `to find a ${subject} wherever it runs, ${ADDRESS_ADVICE}`,
  };
}

function evaluateDeployments(subject: string, all: Evidence<DeploymentHealth[]>): DoctorFinding | undefined {
  const own = all.kind === 'read' ? all.value.filter(({ component }) => component === subject) : [];
  if (own.length === 0) return undefined;
  const message = own
    .map((one) => `Deployment ${one.namespace}/${one.name} has ${one.ready} of ${one.desired} replicas ready`)
    .join('; ');
  const isDown = own.every(({ ready }) => ready === 0);
  const lacking = own.find(({ ready, desired }) => isDown || ready < desired);
  if (lacking === undefined) return { subject, level: 'ok', message };
  const kubectl = `kubectl -n ${lacking.namespace}`;
  const advice =
    lacking.desired === 0
      ? `scale it up: ${kubectl} scale deployment/${lacking.name} --replicas 1`
      : `find the cause: ${kubectl} get pods; ${kubectl} logs deployment/${lacking.name}`;
  if (!isDown) return { subject, level: 'warning', message, advice };
  const outage = subject === 'temporal' ? 'Temporal is unreachable' : `no ${subject} is ready`;
  return { subject, level: 'problem', message: `${outage}: ${message}`, advice };
}

function evaluatePollers(
  subject: Component,
  pollers: Pollers[],
  namespace: string,
  now: Date,
): DoctorFinding {
  const times = pollers.flatMap(({ program, lastSeen }) =>
    program === subject && lastSeen !== undefined ? [lastSeen.getTime()] : [],
  );
  const ageSeconds = Math.max(0, Math.round((now.getTime() - Math.max(...times)) / 1000));
  if (ageSeconds <= MAX_POLL_AGE_SECONDS)
    return { subject, level: 'ok', message: `polled Temporal ${ageSeconds} s ago` };
  return {
    subject,
    level: 'problem',
    message: `no ${subject} is ready: none of this cluster has polled Temporal namespace "${namespace}" in the last ${MAX_POLL_AGE_SECONDS} s`,
    advice: `start a ${subject}, or set TEMPORAL_NAMESPACE to the namespace that it uses`,
  };
}

/** Any evidence of an outage decides, because this machine and the cluster may reach Temporal by different routes. */
function evaluateTemporal(evidence: InstallationEvidence): DoctorFinding {
  const { deployments, temporal, bridgeReachesTemporal: bridge } = evidence;
  const subject = 'temporal';
  const deployed = evaluateDeployments(subject, deployments);
  if (deployed?.level === 'problem') return deployed;
  const advice = 'check that Temporal is running, and its address, namespace and credentials';
  if (temporal.kind === 'failed') return { subject, level: 'problem', message: temporal.why, advice };
  if (bridge.kind === 'read' && !bridge.value)
    return { subject, level: 'problem', message: 'Temporal is unreachable from the bridge', advice };
  if (temporal.kind === 'connected')
    return { subject, level: 'ok', message: `${temporal.address} is reachable` };
  if (bridge.kind === 'read') return { subject, level: 'ok', message: 'reachable from the bridge' };
  const message = `its address is unknown, and ${bridge.why}`;
  return deployed ?? { subject, level: 'not-checked', message, advice: ADDRESS_ADVICE };
}
