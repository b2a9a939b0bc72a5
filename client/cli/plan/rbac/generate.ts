/** Generates the RBAC of the plans in a set of files (O12.12, O12.13). */
import { isUnknown } from '../../../../activities/plan/preflight/needs/need.js';
import type { RunRequirement } from '../../../../activities/plan/preflight/needs/run-needs.js';
import { findDestination, SITE_PARAMETERS } from '../../../../api/plan/application/moves.js';
import type { DRPlan, Parameter } from '../../../../api/plan/types.js';
import type { KubeObject } from '../../../../kube/object.js';
import { usageError } from '../../core/cli-error.js';
import { deriveGrants } from './grants.js';
import type { Grant } from './grants.js';
import { listRequirementsByPlan } from './plan-files.js';
import type { PlanFiles } from './plan-files.js';
import { buildBinding, buildRoles } from './roles.js';
import type { Subject } from './roles.js';
import { asWarning, type Warning } from '../../../../api/core/warning.js';

interface RbacSettings {
  params: Parameter[];
  systemNamespace: string;
  /** For plans that specify none. */
  serviceAccount?: string | undefined;
  /** The subject of the bindings in a target cluster. */
  targetUser?: string | undefined;
  /** Whether readiness may list the Secrets of a protected namespace. */
  readsSecrets?: boolean | undefined;
}

export interface GeneratedRbac {
  management: KubeObject[];
  /** By the name of the kubeconfig Secret. */
  targets: Map<string, KubeObject[]>;
  targetGrants: Map<string, Grant[]>;
  /** Those warnings that ask for nothing while the plans stay as they are. */
  advice: Set<string>;
  /** Each message, with the parts of plans that it applies to. */
  warnings: Map<Warning, Set<string>>;
}

type Account = Extract<Subject, { kind: 'ServiceAccount' }>;

/** A plan or an application. */
interface Owner extends Pick<DRPlan, 'metadata'> {
  word: string;
  spec: Pick<DRPlan['spec'], 'serviceAccountName'>;
}

/** @throws CliError if a plan has no ServiceAccount */
export function generateRbac(files: PlanFiles, settings: RbacSettings): GeneratedRbac {
  const rbac: GeneratedRbac = {
    management: [],
    targets: new Map(),
    targetGrants: new Map(),
    advice: new Set(),
    warnings: new Map(),
  };
  const { management, targets, targetGrants, advice, warnings } = rbac;
  const user: Subject | undefined =
    settings.targetUser === undefined ? undefined : { kind: 'User', name: settings.targetUser };
  for (const { owner, requirements } of listRequirementsByOwner(files, settings.params)) {
    const account = findAccount(owner, settings);
    // No name of a plan or namespace has a colon, so the objects of two plans never collide.
    const name = `drover-${owner.word}:${account.namespace}:${owner.metadata.name}`;
    const warn = (source: string, message: Warning): void =>
      void warnings.set(
        message,
        (warnings.get(message) ?? new Set<string>()).add(
          `${source} of ${owner.word} "${owner.metadata.name}"`,
        ),
      );
    for (const found of requirements)
      if (found.kind === 'gap' && found.isAdvice === true) advice.add(found.message);
    const granted = requirements.filter(
      (found) => found.kind !== 'need' || found.need.listsSecrets !== true || settings.readsSecrets === true,
    );
    for (const [target, grants] of collectGrants(granted, files, warn)) {
      if (target === undefined) {
        management.push(...buildRoles(name, grants, account));
        continue;
      }
      targets.set(target, [
        ...(targets.get(target) ?? []),
        ...buildRoles(`${name}:target:${target}`, grants, user),
      ]);
      targetGrants.set(target, [...(targetGrants.get(target) ?? []), ...grants]);
    }
    management.push(...buildComponentRoles(name, account, requirements, settings));
  }
  return rbac;
}

/** The two plans of an application share their roles. No run can change their sites, so they need no advice on those. */
function listRequirementsByOwner(
  files: PlanFiles,
  params: Parameter[],
): { owner: Owner; requirements: RunRequirement[] }[] {
  const byPlan = listRequirementsByPlan(files, params);
  const owned = files.applications.map((application) => {
    const plans = files.plans.filter(
      ({ metadata }) =>
        metadata.namespace === application.metadata.namespace &&
        findDestination(application, metadata.name) !== undefined,
    );
    const requirements = plans
      .flatMap((plan) => byPlan.get(plan) ?? [])
      .filter((found) => found.kind !== 'gap' || !SITE_PARAMETERS.includes(found.parameter ?? ''));
    for (const plan of plans) byPlan.delete(plan);
    return { owner: { ...application, word: 'application' }, requirements };
  });
  return [
    ...[...byPlan].map(([plan, requirements]) => ({ owner: { ...plan, word: 'plan' }, requirements })),
    ...owned,
  ];
}

function findAccount({ word, metadata, spec }: Owner, { serviceAccount }: RbacSettings): Account {
  const name = spec.serviceAccountName ?? serviceAccount;
  if (name === undefined)
    throw usageError(
      `${word} "${metadata.name}" does not specify a ServiceAccount`,
      "set spec.serviceAccountName, or pass the installation's default with --service-account NAME",
    );
  return { kind: 'ServiceAccount', name, namespace: metadata.namespace ?? 'default' };
}

/** Returns the grants by target. Those of the management cluster have none. */
function collectGrants(
  requirements: readonly RunRequirement[],
  { crds }: PlanFiles,
  warn: (source: string, message: Warning) => void,
): Map<string | undefined, Grant[]> {
  const byTarget = new Map<string | undefined, Grant[]>();
  for (const found of requirements) {
    if (found.kind === 'gap') warn(found.source, asWarning('RbacIncomplete', found.message));
    if (found.kind !== 'need') continue;
    if (isUnknown(found.target)) {
      warn(
        found.source,
        asWarning(
          'RbacIncomplete',
          'nothing is granted in a target that is known only in a run; pass the value with -p',
        ),
      );
      continue;
    }
    const grants = byTarget.get(found.target) ?? [];
    grants.push(...deriveGrants(found.need, crds, (message) => warn(found.source, message)));
    byTarget.set(found.target, grants);
  }
  return byTarget;
}

/** What the worker and the bridge need in order to use the plan's ServiceAccount. */
function buildComponentRoles(
  name: string,
  account: Account,
  requirements: readonly RunRequirement[],
  { systemNamespace }: RbacSettings,
): KubeObject[] {
  const { namespace } = account;
  const kinds = new Set(requirements.map(({ kind }) => kind));
  const worker: Account = { kind: 'ServiceAccount', name: 'drover-worker', namespace: systemNamespace };
  const impersonate = {
    namespace,
    group: '',
    resource: 'serviceaccounts',
    name: account.name,
    verb: 'impersonate',
  };
  const token = { ...impersonate, resource: 'serviceaccounts/token', verb: 'create' };
  return [
    ...buildRoles(`${name}:worker`, kinds.has('token') ? [impersonate, token] : [impersonate], worker),
    buildBinding(
      { name: `${name}:runs`, namespace },
      { kind: 'ClusterRole', name: 'drover-worker-plans' },
      worker,
    ),
    ...buildRoles(`${name}:bridge`, kinds.has('lookup') ? [impersonate] : [], {
      ...worker,
      name: 'drover-bridge',
    }),
  ];
}

/** Not the namespace of this process, which may be a pod of a CI system. */
export const defaultSystemNamespace = (env: NodeJS.ProcessEnv): string =>
  env['DROVER_NAMESPACE'] || 'drover-system';
