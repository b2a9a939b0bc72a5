import { errorMessage } from '../../../../api/core/errors.js';
import { API_VERSION } from '../../../../api/core/group.js';
import type { KubeClient } from '../../../../kube/client.js';
import { ignoring, isForbidden } from '../../../../kube/error.js';
import { doctor, type DoctorFinding } from '../../../../local/index.js';
import { CliError } from '../../core/cli-error.js';
import { EXIT } from '../../core/exit-codes.js';
import type { CommandContext } from '../../core/context.js';
import {
  describeControllerEvidence,
  findForeignWebhooks,
  findPreviousController,
  PREVIOUS_CONTROLLER_NAMES,
} from '../../../../kube/previous-controller.js';
import { readCrdGaps } from '../../core/crd-gaps.js';
import { printValue } from '../../core/output.js';
import type { OutputFormat } from '../../core/output-format.js';
import type { Style } from '../../core/render/style.js';
import { oneLine } from '../../core/render/text.js';
import { probeWebhooks } from '../../core/serving-bridge.js';
import { GLOBAL_HUB_NAMESPACE } from '../../../../api/migration/names.js';
import { findGlobalHubManager } from '../../../../activities/migration/shared/global-hub-manager.js';
import { findJournalFindings } from '../journal-health.js';
import { formatTerminateRunsCommand, findOtherClusterRuns } from '../other-runs.js';
import { openClusterTemporal, resolveTemporalTarget } from '../../core/temporal.js';
import { findDroverWebhooks } from '../uninstall.js';
import { findClusterId, gatherEvidence } from '../component-evidence.js';
import { evaluateComponents } from '../component-health.js';
import { CRD_DIR } from './status.js';
import { shippedArgument } from '../../core/shipped-argument.js';

/** Checks this machine, the data directory and the selected cluster. Returns exit code 3 if there is a problem. */
export async function runDoctorCommand(
  context: CommandContext,
  format: OutputFormat | undefined,
): Promise<number> {
  const { terminal, options, environment } = context;
  const findings = await doctor({ dataDir: context.dataDir, crdDir: CRD_DIR, env: environment.env });
  const chosen =
    options.kubeconfig !== undefined || options.useCurrentCluster === true || options.context !== undefined;
  if (chosen) findings.push(...(await clusterFindings(context)));
  findings.push(...(await findJournalFindings(context)), ...(await otherRunsFindings(context)));
  if (format !== undefined) await printValue(terminal, findings, format);
  else
    for (const line of findings.flatMap((finding) => renderFinding(finding, terminal.outStyle)))
      terminal.out(line);
  return findings.some((finding) => finding.level === 'problem') ? EXIT.error : EXIT.ok;
}

async function clusterFindings(context: CommandContext): Promise<DoctorFinding[]> {
  const subject = 'your cluster';
  try {
    const cluster = await context.openCluster();
    const { kube, context: name } = cluster;
    const version = await kube.raw<{ gitVersion: string }>({
      method: 'GET',
      path: '/version',
      timeoutMs: 10_000,
    });
    const found: DoctorFinding = {
      subject,
      level: 'ok',
      message: `context ${name} (${kube.server}) is reachable, ${version.gitVersion}`,
    };
    const missingCrds = await Promise.all(
      (['DRPlan', 'DRWorkflow', 'DRPlanExecution'] as const).map(async (kind): Promise<DoctorFinding[]> => {
        try {
          await kube.resolve(API_VERSION, kind);
          return [];
        } catch (error) {
          return [
            {
              subject,
              level: 'problem',
              message: errorMessage(error),
              advice: `install the CRDs: kubectl apply -f ${shippedArgument('deploy/crds')}`,
            },
          ];
        }
      }),
    );
    return [
      found,
      ...missingCrds.flat(),
      ...evaluateComponents(await gatherEvidence(context, cluster)),
      ...(await crdFindings(kube)),
      ...(await webhookFindings(kube)),
      ...(await previousControllerFindings(kube)),
      ...(await globalHubFindings(kube)),
    ];
  } catch (error) {
    return [
      {
        subject,
        level: 'problem',
        message: errorMessage(error),
        advice:
          error instanceof CliError && error.hints.length > 0
            ? error.hints.join('; ')
            : 'check the kubeconfig',
      },
    ];
  }
}

/** This check matters only for migrations, so missing permissions are not reported. */
async function globalHubFindings(kube: KubeClient): Promise<DoctorFinding[]> {
  const message = await findGlobalHubManager(kube, GLOBAL_HUB_NAMESPACE).catch(() => undefined);
  const advice =
    'wait for its migrations to finish and scale it to 0, or use another namespace with --migration-namespaces';
  return message === undefined ? [] : [{ subject: 'migrations', level: 'warning', message, advice }];
}

/**
 * Runs of a lost cluster stay open forever. Open runs of a live cluster that shares the Temporal namespace are normal.
 */
async function otherRunsFindings(context: CommandContext): Promise<DoctorFinding[]> {
  // Other findings already report a missing cluster or Temporal server.
  const cluster = await context.openCluster().catch(() => undefined);
  if (cluster === undefined) return [];
  const target = resolveTemporalTarget(context, cluster, undefined);
  if (target === undefined) return [];
  try {
    const access = await openClusterTemporal(context, cluster, {
      recordedNamespace: undefined,
      whose: 'this cluster',
    });
    try {
      const others = await findOtherClusterRuns(access.runs, await findClusterId(context, cluster.kube));
      return others.map(({ cluster: id, workflowIds }) => ({
        subject: 'runs of other clusters',
        level: 'ok',
        message: `${workflowIds.length} open in Temporal for cluster ${id}: ${workflowIds.slice(0, MAX_NAMED_RUNS).join(', ')}${workflowIds.length > MAX_NAMED_RUNS ? ', …' : ''}`,
        advice: `this installation does not manage them; if that cluster is permanently gone, run: ${formatTerminateRunsCommand(id, target.namespace)}`,
      }));
    } finally {
      await access.close();
    }
  } catch (error) {
    const advice = 'check the connection to Temporal';
    return [
      { subject: 'runs of other clusters', level: 'not-checked', message: errorMessage(error), advice },
    ];
  }
}

const MAX_NAMED_RUNS = 5;

/** Webhooks are optional, so their absence is only a warning. */
async function webhookFindings(kube: KubeClient): Promise<DoctorFinding[]> {
  const webhooks = await findDroverWebhooks(kube).catch(ignoring(isForbidden));
  if (webhooks === undefined || webhooks.length > 0) return unreachableFindings(kube);
  return [
    {
      subject: 'webhooks',
      level: 'warning',
      message:
        "Drover's webhooks are not registered, so objects are not validated on creation and the requesting user is not recorded",
      advice: 'start a bridge with webhooks enabled to register them',
    },
  ];
}

/** Unreachable webhooks block the creation of all Drover objects. */
async function unreachableFindings(kube: KubeClient): Promise<DoctorFinding[]> {
  const answer = await probeWebhooks(kube);
  if (answer.kind === 'answered') return [];
  if (answer.kind === 'unknown')
    return [
      {
        subject: 'webhooks',
        level: 'not-checked',
        message: 'a dry-run request did not reach them',
        advice: 'retry with an account that can create DRWorkflows in the namespace "default"',
      },
    ];
  return [
    {
      subject: 'webhooks',
      level: 'problem',
      message: `the API server cannot call them, so Drover objects cannot be created or updated: ${answer.why}`,
      advice:
        'check that a bridge is ready (kubectl -n drover-system get pods); if so, allow traffic from the API server to the webhook port (9443) in firewalls and NetworkPolicies, or correct --webhook-url',
    },
  ];
}

/** Reports CRDs that differ from those of this release. */
async function crdFindings(kube: KubeClient): Promise<DoctorFinding[]> {
  const gaps = await readCrdGaps(kube);
  return gaps.flatMap(({ kind, state, lacks: [lacking] }): DoctorFinding[] => {
    if (lacking !== undefined)
      return [
        {
          subject: 'definitions',
          level: 'warning',
          message: `the ${kind} CRD is older than this CLI: for example, it lacks ${lacking}`,
          advice: `to upgrade, run: kubectl apply --server-side --force-conflicts -f ${shippedArgument('deploy/crds')}; check first with: drover upgrade --check`,
        },
      ];
    if (state !== 'newer') return [];
    return [
      {
        subject: 'definitions',
        level: 'warning',
        message: `the ${kind} CRD is newer than this CLI, which does not support all of its fields`,
        advice: 'use the CLI version that matches the installed release',
      },
    ];
  });
}

const OWN_WEBHOOKS = 'drover';

/** Reports whether the controller that Drover replaces is still running or has left webhooks behind. */
async function previousControllerFindings(kube: KubeClient): Promise<DoctorFinding[]> {
  const subject = 'previous controller';
  try {
    const [signs, webhooks] = await Promise.all([
      findPreviousController(kube, { names: PREVIOUS_CONTROLLER_NAMES }),
      findForeignWebhooks(kube, OWN_WEBHOOKS),
    ]);
    const running: DoctorFinding[] =
      signs.length === 0
        ? []
        : [
            {
              subject,
              level: 'problem',
              message: `still running: ${describeControllerEvidence(signs)}; the bridge starts no runs until it stops`,
              advice:
                'wait for its executions to finish, then scale it to zero; the bridge detects this automatically',
            },
          ];
    const left = webhooks.map(({ kind, name, blocks }): DoctorFinding => ({
      subject,
      level: blocks && signs.length === 0 ? 'problem' : 'warning',
      message: `${kind} "${name}" does not belong to Drover but intercepts Drover objects${blocks ? ': they cannot be created or updated while it is unreachable' : ''}`,
      advice: `once the previous controller has stopped: kubectl delete ${kind.toLowerCase()} ${name}`,
    }));
    return [...running, ...left];
  } catch (error) {
    return [
      {
        subject,
        level: 'not-checked',
        message: errorMessage(error),
        advice: 'retry with an account that can list Deployments, Leases and webhook configurations',
      },
    ];
  }
}

/** Renders a finding on one line, with its advice below. */
export function renderFinding({ subject, level, message, advice }: DoctorFinding, style: Style): string[] {
  const SUBJECT_WIDTH = 24;
  const sign = {
    ok: style.sign('Succeeded'),
    warning: style.warn('!'),
    problem: style.sign('Failed'),
    'not-checked': style.warn('?'),
  }[level];
  const text = level === 'not-checked' ? `not checked: ${message}` : message;
  const lines = [`${sign} ${subject.padEnd(SUBJECT_WIDTH)} ${oneLine(text)}`];
  if (advice !== undefined) lines.push(`  ${' '.repeat(SUBJECT_WIDTH)} ${style.dim(oneLine(advice))}`);
  return lines;
}
