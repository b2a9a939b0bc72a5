/** Tries what the next run of a workspace will read, as its service account, for the readiness of DR plans (T14.8). */
import { posix } from 'node:path';
import type { VariableSpec } from '../../api/terraform/schema/common.js';
import type { Workspace } from '../../api/terraform/schema/workspace.js';
import {
  describeUndeclaredVariables,
  findUndeclaredVariables,
} from '../../api/terraform/undeclared-variables.js';
import { digestOfSource } from '../../api/terraform/source/notes.js';
import { normalizeWorkdir } from '../../api/terraform/source/workdir.js';
import { listDeclaredVariables } from '../../api/terraform/variables.js';
import { OperationRefused } from '../../shared/terraform/operation/refused.js';
import type { EgressPolicy } from '../core/egress.js';
import { softenedFinding, untriedFinding, warningFinding, type PreflightFinding } from '../core/finding.js';
import { createAccountReader, type AccountReader, type ClusterReader } from './fetch/account.js';
import { probeRepository } from './fetch/probe.js';
import { resolveRunVariables } from './fetch/variables.js';

interface InspectionDeps {
  cluster: ClusterReader;
  gitEgress: EgressPolicy;
  env: NodeJS.ProcessEnv;
}

interface Inspection extends InspectionDeps {
  workspace: Workspace;
  /** The action's own. */
  variables: readonly VariableSpec[];
  reader: AccountReader;
  signal: AbortSignal;
}

export async function inspectWorkspace(
  deps: InspectionDeps,
  workspace: Workspace,
  variables: readonly VariableSpec[],
  signal: AbortSignal,
  { onlySure = false } = {},
): Promise<PreflightFinding[]> {
  const { metadata, spec, status } = workspace;
  if (onlySure && spec.configuration.files === undefined) return [];
  const account = spec.serviceAccountName ?? status?.defaultServiceAccount;
  const identity = { namespace: metadata.namespace ?? '', workspaceName: metadata.name, account };
  const findings: PreflightFinding[] = [];
  for (const check of onlySure
    ? [checkDeclarations]
    : [checkValues, checkRepository, checkDeclarations, checkLastPlan]) {
    try {
      const reader = createAccountReader(deps.cluster, identity, signal);
      findings.push(...(await check({ ...deps, workspace, variables, reader, signal })));
    } catch (error) {
      if (!(error instanceof OperationRefused)) throw error;
      if (!findings.some(({ message }) => message === error.message))
        findings.push(softenedFinding('failed', 'WorkspaceInputs', error));
    }
  }
  return findings;
}

async function checkValues({ workspace, variables, reader }: Inspection): Promise<PreflightFinding[]> {
  await resolveRunVariables(workspace.spec.variables ?? [], variables, reader);
  return [];
}

async function checkRepository({
  workspace,
  gitEgress: egress,
  ...options
}: Inspection): Promise<PreflightFinding[]> {
  const { git, archive } = workspace.spec.configuration;
  if (archive !== undefined) return [untriedFinding('its archive is not downloaded for this check')];
  if (git === undefined) return [];
  const probe = await probeRepository(git, { ...options, egress });
  if (probe.kind === 'silent') return [warningFinding('failed', 'FetchFailed', probe.cause)];
  if (probe.hasBranch) return [];
  if (workspace.spec.vcs !== undefined)
    return [warningFinding('failed', 'FetchFailed', `${git.url} has no branch ${JSON.stringify(git.ref)}`)];
  return [untriedFinding(`${JSON.stringify(git.ref)} is no branch, and a tag or a commit is not checked`)];
}

async function checkDeclarations(inspection: Inspection): Promise<PreflightFinding[]> {
  const { workspace, variables } = inspection;
  if (workspace.spec.configuration.generated !== undefined) return [];
  const declared = await readDeclared(inspection);
  if (declared === undefined)
    return [untriedFinding('no run has fetched its configuration yet; plan it once')];
  const undeclared = findUndeclaredVariables({ workspace: workspace.spec, run: { variables } }, declared);
  if (undeclared.length === 0) return [];
  const finding = warningFinding('failed', 'UndeclaredVariable', describeUndeclaredVariables(undeclared));
  // Any other source may have changed by the time that the run fetches it.
  return [{ ...finding, isSure: workspace.spec.configuration.files !== undefined }];
}

function checkLastPlan({ workspace: { spec, status } }: Inspection): Promise<PreflightFinding[]> {
  const { run, source, failure } = status?.lastFetch ?? {};
  const message = `its newest run, "${run}", has failed with ${failure}; correct the configuration, and plan it again`;
  return Promise.resolve(
    failure === undefined || source !== digestOfSource(spec)
      ? []
      : [warningFinding('failed', 'RunFailed', message)],
  );
}

async function readDeclared({
  workspace: { spec, status },
  reader,
}: Inspection): Promise<string[] | undefined> {
  const { files, configMapRef } = spec.configuration;
  const texts = configMapRef
    ? [...(await reader.configMap(configMapRef.name, 'which holds the configuration'))]
    : files && Object.entries(files);
  if (texts === undefined)
    return status?.lastFetch?.source === digestOfSource(spec) ? status.lastFetch.variables : undefined;
  const folder = posix.normalize(normalizeWorkdir(spec.workdir));
  const root = texts.filter(([path]) => posix.dirname(path) === folder && /\.(tf|tofu)(\.json)?$/.test(path));
  if (root.length === 0)
    throw new OperationRefused({
      reason: 'InvalidConfiguration',
      message: 'its workdir has no configuration files',
    });
  return listDeclaredVariables(root.map(([name, text]) => ({ name, text: text.toString() })));
}
