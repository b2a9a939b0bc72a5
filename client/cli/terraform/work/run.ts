import { FIELD_MANAGER } from '../../../../api/core/group.js';
import { asWarning } from '../../../../api/core/warning.js';
import type { EngineLogLevel } from '../../../../api/terraform/engine/log-levels.js';
import type { VariableSpec } from '../../../../api/terraform/schema/common.js';
import type { TerraformRun, TerraformRunSpec } from '../../../../api/terraform/schema/run.js';
import type { Workspace } from '../../../../api/terraform/schema/workspace.js';
import type { KubeObject } from '../../../../kube/object.js';
import { CliError, usageError } from '../../core/cli-error.js';
import type { ClusterConnection } from '../../core/cluster.js';
import { confirmAction } from '../../core/confirm.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { printValue, withoutManagedFields } from '../../core/output.js';
import type { OutputFormat } from '../../core/output-format.js';
import { oneLine } from '../../core/render/text.js';
import { readConfigurationDir } from '../config-folder.js';
import { getTf, RUN_TYPE, parseTfName } from '../objects.js';
import { generateTfRunName } from '../run-name.js';
import { watchTfRun } from '../watch/watch-run.js';
import { formatTfRunType } from '../../../../api/terraform/run-summary.js';
import { hasTfRunEnded } from '../plan-summary.js';
import { deriveRunSpec } from '../../../../api/terraform/derive-run.js';
import { formatVariableNames } from '../../../../api/terraform/kept-variable-texts.js';
import { IAC_ANNOTATIONS } from '../../../../api/terraform/annotations.js';

/** Options of `drover tf run` and `drover tf plan`. */
export interface RunOptions {
  name?: string;
  target?: string[];
  replace?: string[];
  var?: string[];
  destroy?: boolean;
  refreshOnly?: boolean;
  logLevel?: EngineLogLevel;
  reason?: string;
  watch: boolean;
  reconcile?: boolean;
  autoApply?: boolean;
  files?: string;
  drift?: boolean;
  yes?: boolean;
  output?: OutputFormat;
}

/** Creates a run for a workspace and watches it. */
export async function startTfRun(
  context: CommandContext,
  verb: 'run' | 'plan',
  text: string,
  options: RunOptions,
): Promise<number> {
  const workspaceName = parseTfName(text, ['Workspace']).name;
  checkWatchOptions(context, options);
  const spec = await buildRunSpec(context, verb, workspaceName, options);
  return createAndWatch(context, await context.openCluster(), spec, options);
}

/** Creates a run with the spec of one that has ended. */
export async function repeatTfRun(
  context: CommandContext,
  text: string,
  options: RunOptions,
): Promise<number> {
  const { name } = parseTfName(text, ['TerraformRun']);
  checkWatchOptions(context, options);
  const cluster = await context.openCluster();
  const run = await getTf({ ...cluster, formatCommand: context.formatCommand }, 'TerraformRun', name);
  if (!hasTfRunEnded(run)) throw new CliError(`run "${name}" has not ended; wait for it, or cancel it first`);
  return createAndWatch(
    context,
    cluster,
    deriveRunSpec(run.spec, 'rerun', { description: options.reason }),
    options,
    { [IAC_ANNOTATIONS.rerunOf]: run.metadata.annotations?.[IAC_ANNOTATIONS.rerunOf] ?? name },
  );
}

function checkWatchOptions(context: CommandContext, { watch }: RunOptions): void {
  if (!watch && context.options.timeout !== undefined)
    throw usageError('--timeout limits the watch, so it cannot be used with --no-watch');
}

async function createAndWatch(
  context: CommandContext,
  cluster: ClusterConnection,
  spec: TerraformRunSpec,
  options: RunOptions,
  annotations?: Record<string, string>,
): Promise<number> {
  const workspaceName = spec.workspaceRef.name;
  const { kube, namespace } = cluster;
  const workspace = await getTf(
    { kube, namespace, formatCommand: context.formatCommand },
    'Workspace',
    workspaceName,
  );
  const name = options.name ?? generateTfRunName(workspaceName);
  const { terminal } = context;
  await confirmAction(terminal, buildConfirmation(cluster, workspace, { name, spec }), options.yes === true);
  const object = { ...RUN_TYPE, metadata: { name, namespace, annotations }, spec };
  const created = await kube.create<TerraformRun>(object satisfies KubeObject, {
    fieldManager: FIELD_MANAGER,
  });
  terminal.note(`created run ${namespace}/${name}`);
  if (!options.watch) {
    if (options.output !== undefined)
      await printValue(terminal, withoutManagedFields(created), options.output);
    terminal.note(`next: ${context.formatCommand(`tf watch ${name}`)}`);
    return EXIT.ok;
  }
  const { uid } = created.metadata;
  return watchTfRun(
    context,
    kube,
    { namespace, name, ...(uid !== undefined && { uid }) },
    { ...(options.output !== undefined && { output: options.output }) },
  );
}

/** @throws CliError if a variable has no value or the directory contains no configuration */
async function buildRunSpec(
  { terminal }: CommandContext,
  verb: 'run' | 'plan',
  workspace: string,
  options: RunOptions,
): Promise<TerraformRunSpec> {
  const { target, replace, destroy, reason: description, reconcile, autoApply, files, drift } = options;
  const { refreshOnly, logLevel } = options;
  const variables = (options.var ?? []).map(parseVarOption);
  return {
    workspaceRef: { name: workspace },
    type: verb === 'run' ? 'plan_and_apply' : drift === true ? 'drift_check' : 'plan_only',
    ...(target !== undefined && { targets: target }),
    ...(replace !== undefined && { replace }),
    ...(destroy === true && { isDestroy: true }),
    ...(refreshOnly === true && { refreshOnly }),
    ...(logLevel !== undefined && { logLevel }),
    ...(variables.length > 0 && { variables }),
    ...(description !== undefined && { description }),
    ...(reconcile === true && { reconcile: true }),
    ...(autoApply === false && { autoApply: false }),
    ...(files !== undefined && {
      configuration: { files: await readConfigurationDir(files, (text) => terminal.note(text)) },
    }),
  };
}

/** Brackets may start a collection or JSON text. Only the engine knows the declared type, so it decides (T19.7). */
function parseVarOption(pair: string): VariableSpec {
  const [, key, value] = /^([^=]+)=([^]*)$/.exec(pair) ?? [];
  if (key === undefined || value === undefined) throw usageError(`--var ${pair}: expected KEY=VALUE`);
  return { key, value, ...(/^\s*[[{]/.test(value) && { valueFormat: 'auto' }) };
}

function buildConfirmation(
  { kube, context, namespace }: ClusterConnection,
  workspace: Workspace,
  { name, spec }: { name: string; spec: TerraformRunSpec },
): Parameters<typeof confirmAction>[1] {
  const { metadata, spec: workspaceSpec, status } = workspace;
  const applies = spec.type === 'plan_and_apply';
  const appliesAutomatically =
    workspaceSpec.autoApply === true && spec.autoApply !== false && spec.reconcile !== true;
  const count = status?.stateVersion?.resourceCount;
  const resources = count === undefined ? 'no state yet' : `${count} resources`;
  return {
    question: applies ? `Run workspace ${metadata.name}?` : `Plan workspace ${metadata.name}?`,
    facts: [
      ['cluster', `${context} (${kube.server})`],
      ['namespace', namespace],
      [
        'workspace',
        `${metadata.name}, ${workspaceSpec.engine ?? 'terraform'}, ${status?.state ?? 'new'}, ${resources}`,
      ],
      ['run', `${name}, ${formatTfRunType({ spec })}`],
      ...(spec.vcs === undefined ? [] : [['commit', spec.vcs.commit] as const]),
      ...(spec.targets === undefined ? [] : [['targets', spec.targets.join(', ')] as const]),
      ...(spec.replace === undefined ? [] : [['replace', spec.replace.join(', ')] as const]),
      ...(status?.keptVariables ?? []).map(
        (one) => ['keeps', `${formatVariableNames([one])} of execution "${one.execution}"`] as const,
      ),
      ...(spec.configuration === undefined
        ? []
        : [['files', Object.keys(spec.configuration.files ?? {}).join(', ')] as const]),
      ...(applies
        ? [
            [
              'then',
              appliesAutomatically ? 'the plan is applied automatically' : 'the plan waits for approval',
            ] as const,
          ]
        : []),
    ],
    warnings: [
      ...(spec.isDestroy === true && applies
        ? [asWarning('ApprovedDestroy', 'all resources in the workspace will be destroyed')]
        : []),
      ...(workspaceSpec.overrideBackend === true && applies && (count ?? 0) === 0
        ? [
            asWarning(
              'NotAcknowledged',
              'the workspace overrides its backend and its state is empty; upload the existing state with "tf state push", or approve the plan with --ack EmptyState',
            ),
          ]
        : []),
      ...(status?.lock === undefined
        ? []
        : [
            asWarning(
              'RunWaits',
              `the state is locked by ${status.lock.kind} ${oneLine(status.lock.holder)}; the run will wait for the lock`,
            ),
          ]),
      ...(workspaceSpec.locked === true
        ? [
            asWarning(
              'RunWaits',
              `the workspace is locked (${workspaceSpec.lockReason ?? 'no reason given'}); the run will wait`,
            ),
          ]
        : []),
      ...(status?.state === 'needs_reconcile' && applies && spec.reconcile !== true
        ? [
            asWarning(
              'RunWaits',
              'this run will wait until an apply with an unknown outcome has been reconciled',
            ),
          ]
        : []),
    ],
  };
}
