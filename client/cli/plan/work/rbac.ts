import { isLabel } from '../../../../api/plan/validate/names.js';
import type { Parameter } from '../../../../api/plan/types.js';
import { usageError } from '../../core/cli-error.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { readManifestSources } from '../manifests/sources.js';
import { parseParams } from '../params.js';
import { defaultSystemNamespace, generateRbac } from '../rbac/generate.js';
import { type PlanFiles, readPlanFiles } from '../rbac/plan-files.js';
import { formatManifests } from '../rbac/roles.js';
import { describeGaps, describeTargets, printWarnings } from '../rbac/warnings.js';
import { asWarning, type Warning } from '../../../../api/core/warning.js';

export interface RbacOptions {
  param?: string[];
  serviceAccount?: string;
  systemNamespace?: string;
  targetSecret?: string;
  targetUser?: string;
  readSecrets?: boolean;
}

/** Prints the RBAC of one cluster, so that the output can always be applied as a whole. */
export async function runRbacCommand(
  context: CommandContext,
  paths: readonly string[],
  options: RbacOptions,
): Promise<number> {
  assertValidOptions(options);
  const params = parseParams(options.param ?? []);
  const sources = await readManifestSources(paths);
  const files = readPlanFiles(sources, context.options.namespace ?? 'default');
  const rbac = generateRbac(files, {
    ...options,
    params,
    readsSecrets: options.readSecrets,
    systemNamespace: options.systemNamespace ?? defaultSystemNamespace(context.environment.env),
  });
  const { targetSecret } = options;
  printWarnings(context, [
    ...describeUndeclared(params, files),
    ...describeGaps(rbac),
    ...(targetSecret === undefined ? describeTargets(rbac) : []),
  ]);
  const objects = targetSecret === undefined ? rbac.management : rbac.targets.get(targetSecret);
  if (objects === undefined)
    throw usageError(
      `--target-secret is ${JSON.stringify(targetSecret)}, but no action has that target`,
      `the plans have these targets: ${[...rbac.targets.keys()].join(', ') || 'none'}`,
    );
  context.terminal.out(formatManifests(objects).trimEnd());
  return EXIT.ok;
}

function assertValidOptions({
  serviceAccount,
  systemNamespace,
  targetSecret,
  targetUser,
}: RbacOptions): void {
  if ((targetSecret ?? targetUser) !== undefined && !(targetSecret && targetUser))
    throw usageError(
      '--target-secret and --target-user need each other',
      '"kubectl auth whoami" with the kubeconfig of the target prints its user',
    );
  const hint = 'use a name of lowercase letters, digits and "-"';
  if (serviceAccount?.split('.').every(isLabel) === false)
    throw usageError(`--service-account is ${JSON.stringify(serviceAccount)}`, hint);
  if (systemNamespace !== undefined && !isLabel(systemNamespace))
    throw usageError(`--system-namespace is ${JSON.stringify(systemNamespace)}`, hint);
}

/** With a misspelled name, the rules would be those for the default value. */
function describeUndeclared(params: readonly Parameter[], { plans, workflows }: PlanFiles): Warning[] {
  const declared = [
    ...workflows.flatMap(({ spec }) => spec.parameters ?? []),
    ...plans.flatMap(({ spec }) => spec.globalParams ?? []),
    ...plans
      .flatMap(({ spec }) => spec.stages)
      .flatMap((stage) => stage.workflows)
      .flatMap((use) => use.params ?? []),
  ];
  const names = new Set(declared.map(({ name }) => name));
  return params
    .filter(({ name }) => !names.has(name))
    .map(({ name }) =>
      asWarning(
        'RbacIncomplete',
        `no file declares the parameter "${name}"; they declare ${[...names].join(', ') || 'none'}`,
      ),
    );
}
