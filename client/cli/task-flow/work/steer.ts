import { setTimeout as sleep } from 'node:timers/promises';
import { flowAnnotationKey } from '../../../../api/task-flow/annotations.js';
import type { RescueObject } from '../../../../api/task-flow/rescue.js';
import type { KubeClient } from '../../../../kube/client.js';
import { isConflict, isForbidden } from '../../../../kube/error.js';
import type { ObjectKey } from '../../../../kube/object.js';
import { CliError } from '../../core/cli-error.js';
import { confirmAction } from '../../core/confirm.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { oneLine } from '../../core/render/text.js';
import { findFlowObject } from '../kinds.js';
import type { FlowObject } from '../../../../api/task-flow/kind.js';
import { awaitStatusChange } from '../../core/await-change.js';
import { buildChangeCause, buildOptionalChangeCause } from '../../core/change-cause.js';
import { typeOfKind } from '../../core/kind-words.js';
import { findFlowExitCode, watchFlow } from './watch.js';
import { asWarning } from '../../../../api/core/warning.js';

export type FlowVerb = 'retry' | 'skip' | 'reset' | 'cancel' | 'abandon' | 'pause' | 'resume' | 'protect';

export interface FlowVerbFlags {
  to?: string;
  reason?: string;
  watch?: boolean;
  yes?: boolean;
  off?: boolean;
}

const RESULT_TIMEOUT_MS = 120_000;
const POLL_MS = 200;

/** Sets an annotation, or creates a rescue and waits for its result. */
export async function runFlowVerb(
  context: CommandContext,
  verb: FlowVerb,
  target: string,
  flags: FlowVerbFlags,
): Promise<number> {
  const { terminal } = context;
  const subject = await findFlowObject(context, target);
  const { cluster, key, kind, rescue } = subject;
  const { kube, namespace } = cluster;
  const finish = async (): Promise<number> => {
    if (flags.watch !== true) return EXIT.ok;
    const before = findFlowExitCode(subject.object);
    const hasChanged = (now: FlowObject): boolean =>
      verb !== 'abandon' && (before === undefined || findFlowExitCode(now) !== before);
    await awaitStatusChange(kube, key, hasChanged);
    return watchFlow(subject, {});
  };
  if (verb === 'pause' || verb === 'resume' || verb === 'protect') {
    const annotation = flowAnnotationKey(kind, verb === 'protect' ? 'ignore-deletion' : 'pause-reconciling');
    const isOn = verb !== 'resume' && flags.off !== true;
    // The webhook puts back a protection that is merely omitted.
    const off = verb === 'protect' ? 'false' : null;
    await kube.patch(
      key,
      {
        metadata: {
          annotations: { [annotation]: isOn ? 'true' : off, ...buildChangeCause(verb, flags.reason) },
        },
      },
      { kind: 'merge' },
    );
    terminal.out(`${target} is ${isOn ? '' : 'no longer '}${verb === 'protect' ? 'protected' : 'paused'}`);
    return finish();
  }
  if (rescue === undefined)
    throw new CliError(`API group ${kind.group} has no rescue kind`, {
      hints: ['install all CRDs of its operator'],
    });
  if (verb === 'abandon')
    await confirmAction(
      terminal,
      {
        question: 'Delete it without cleaning up?',
        facts: [
          ['object', target],
          ['namespace', namespace],
        ],
        warnings: [
          asWarning(
            'RescueDeletes',
            'Kubernetes deletes the objects that it owns, also their volumes, unless its operator keeps them',
          ),
        ],
      },
      flags.yes === true,
    );
  const type = typeOfKind(rescue);
  const {
    metadata: { name },
  } = await kube.create({
    ...type,
    metadata: {
      name: '',
      generateName: `${verb}-`,
      namespace,
      annotations: buildOptionalChangeCause(verb, flags.reason),
    },
    spec: {
      type: verb === 'abandon' ? 'delete' : verb,
      targetKind: kind.kind,
      targetResName: key.name,
      targetStatus: flags.to,
    },
  });
  const { status, message = '' } = await awaitRescueResult(kube, { ...type, namespace, name }, verb);
  if (status === 'Failed') throw new CliError(`${verb} of ${target} was rejected: ${oneLine(message)}`);
  terminal.out(
    `${verb} of ${target} was accepted (${rescue.kind} ${name})${message && `; ${oneLine(message)}`}`,
  );
  return finish();
}

/** A rescue that gets no result in time is withdrawn, so that it does not act after the user has moved on. */
export async function awaitRescueResult(
  kube: KubeClient,
  key: ObjectKey,
  verb: FlowVerb,
): Promise<NonNullable<RescueObject['status']>> {
  const hint = 'check that the operator is running';
  for (const end = Date.now() + RESULT_TIMEOUT_MS; ; await sleep(POLL_MS)) {
    const { metadata, status } = (await kube.get<RescueObject>(key)) ?? {};
    if (status?.status === 'Successful' || status?.status === 'Failed') return status;
    if (Date.now() < end) continue;
    try {
      // A late cancellation only stops work, and the user still wants that.
      if (verb === 'cancel') break;
      await kube.delete(key, { resourceVersion: metadata?.resourceVersion });
    } catch (error) {
      if (isConflict(error)) continue;
      if (isForbidden(error)) break;
      throw error;
    }
    throw new CliError(`${key.kind} "${key.name}" was not processed in time, and has been withdrawn`, {
      hints: [`${hint}, and repeat the command`],
    });
  }
  throw new CliError(`${key.kind} "${key.name}" has not been processed yet`, {
    hints: [`${hint}; the rescue stays valid for 15 minutes unless you delete it`],
  });
}
