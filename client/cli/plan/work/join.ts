/** `drover join` (O12.16). */
import { countOf } from '../../../../api/core/text.js';
import { asWarning } from '../../../../api/core/warning.js';
import { readClusterUid } from '../../../../kube/cluster-id.js';
import { describeKey } from '../../../../kube/object.js';
import { keyOf } from '../../../../kube/client.js';
import { usageError } from '../../core/cli-error.js';
import type { ClusterConnection } from '../../core/cluster.js';
import { confirmAction, type ConfirmationPrompt } from '../../core/confirm.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { openNamedContext } from '../../core/named-context.js';
import { describeAccount, listAccountObjects } from '../join/account.js';
import { applyJoin } from '../join/apply.js';
import { planJoin, type JoinPlan, type JoinRequest } from '../join/changes.js';
import { readManifestSources, readStdin } from '../manifests/sources.js';
import { parseParams } from '../params.js';
import { generateRbac, type GeneratedRbac } from '../rbac/generate.js';
import type { Grant } from '../rbac/grants.js';
import { readPlanFiles, type PlanFiles } from '../rbac/plan-files.js';
import { formatManifests } from '../rbac/roles.js';
import { describeGaps, printWarnings } from '../rbac/warnings.js';

export interface JoinOptions {
  fromContext: string;
  file: string[];
  param?: string[];
  server?: string;
  readSecrets?: boolean;
  rotate?: boolean;
  revoke?: boolean;
  dryRun?: boolean;
  yes?: boolean;
}

const LOOPBACK = /^(localhost|127\.|\[::1\]|0\.0\.0\.0)/;

export async function runJoinCommand(
  context: CommandContext,
  name: string,
  options: JoinOptions,
): Promise<number> {
  assertServer(options.server);
  const own = await context.openCluster();
  const files = readPlanFiles(
    await readManifestSources(options.file, () => readStdin(process.stdin)),
    own.namespace,
  );
  const { namespace, grants, rbac } = deriveAccess(files, name, options, context.options.namespace);
  printWarnings(context, describeGaps(rbac, { withAdvice: false }));
  const target = await openNamedContext(context, '--from-context', options.fromContext);
  const [installation, cluster] = await Promise.all([readClusterUid(own.kube), readClusterUid(target.kube)]);
  const account = describeAccount({ installation, namespace, name });
  const request = { ...options, account, grants, own: own.kube, target, cluster };
  const plan = await planJoin(request);
  if (options.dryRun === true) return printManifests(context, request);
  const { terminal } = context;
  const subject = `the plans in namespace ${namespace} reach ${plan.server} through Secret ${name}`;
  if (plan.changes.length + plan.revoked.length === 0 && plan.secret === undefined) {
    terminal.out(`nothing to change: ${subject}`);
    return EXIT.ok;
  }
  await confirmAction(terminal, buildPrompt(request, plan, own), options.yes === true);
  await applyJoin(request, plan, terminal.note);
  terminal.out(`${terminal.outStyle.sign('Succeeded')} ${subject}`);
  if (plan.oldTokens > 0)
    terminal.note(
      `${countOf(plan.oldTokens, 'earlier token')} still valid; once "ready --now" passes, repeat this command with --revoke instead of --rotate`,
    );
  return EXIT.ok;
}

function assertServer(server: string | undefined): void {
  if (server === undefined) return;
  const url = URL.canParse(server) ? new URL(server) : undefined;
  if (url?.protocol !== 'https:' || url.username + url.password + url.search + url.hash !== '')
    throw usageError(
      '--server is not the address of an API server',
      'use the form https://HOST:PORT, without a user or a query',
    );
}

/** @throws CliError unless the plans of exactly one namespace have this target */
function deriveAccess(
  files: PlanFiles,
  name: string,
  { param = [], readSecrets }: JoinOptions,
  selected: string | undefined,
): { namespace: string; grants: Grant[]; rbac: GeneratedRbac } {
  // The subjects in Drover's cluster do not matter here.
  const settings = {
    params: parseParams(param),
    systemNamespace: '',
    serviceAccount: 'default',
    readsSecrets: readSecrets,
  };
  const all = [...new Set(files.plans.map(({ metadata }) => metadata.namespace ?? 'default'))]
    .filter((namespace) => (selected ?? namespace) === namespace)
    .map((namespace) => {
      const plans = files.plans.filter(({ metadata }) => metadata.namespace === namespace);
      const rbac = generateRbac({ ...files, plans }, settings);
      return { namespace, grants: rbac.targetGrants.get(name) ?? [], rbac };
    });
  const [found, ...others] = all.filter(({ grants }) => grants.length > 0);
  if (found === undefined)
    throw usageError(
      `no plan${selected === undefined ? '' : ` of namespace ${selected}`} in the files has the target ${JSON.stringify(name)}`,
      `NAME is that of a kubeconfig Secret; the plans have these: ${all.flatMap(({ rbac }) => [...rbac.targets.keys()]).join(', ') || 'none'}`,
    );
  if (others.length > 0)
    throw usageError(
      `plans of the namespaces ${[found, ...others].map(({ namespace }) => namespace).join(', ')} have the target ${name}`,
      'each gets its own account, so select one with -n',
    );
  return found;
}

function printManifests({ terminal }: CommandContext, { account, grants, target }: JoinRequest): number {
  terminal.out(formatManifests(listAccountObjects(account, grants)).trimEnd());
  terminal.note(
    `nothing was changed; join would add these to context "${target.context}", and store a token of that account in Secret ${account.secret.namespace}/${account.secret.name}`,
  );
  return EXIT.ok;
}

function buildPrompt(
  { account, target }: JoinRequest,
  plan: JoinPlan,
  own: ClusterConnection,
): ConfirmationPrompt {
  const { changes, secret, revoked, server } = plan;
  const isUnreachable = own.local === undefined && LOOPBACK.test(new URL(server).host);
  return {
    question: `Give these plans access to ${target.context}?`,
    facts: [
      ['cluster', `${target.context} (${target.kube.server})`],
      ...changes.map(
        ({ object, before }) =>
          [before === undefined ? 'creates' : 'adds rules to', describeKey(keyOf(object))] as const,
      ),
      ...(revoked.length === 0 ? [] : [['revokes', countOf(revoked.length, 'earlier token')] as const]),
      ...(secret === undefined
        ? []
        : [
            [
              'stores',
              `${secret.token === undefined ? 'a new' : 'its'} token for ${server} in ${describeKey(account.secret)} of ${own.context}`,
            ] as const,
          ]),
    ],
    warnings: [
      ...(plan.movesSecret
        ? [
            asWarning(
              'TargetMoved',
              `Secret ${account.secret.name} leads to another cluster now, whose account stays`,
            ),
          ]
        : []),
      ...(server === own.kube.server
        ? [
            asWarning(
              'TargetUnreachable',
              `${server} is Drover's own cluster; if the workers use this address for it too, they refuse it unless DROVER_EGRESS_ALLOW lists it`,
            ),
          ]
        : []),
      ...(isUnreachable
        ? [
            asWarning(
              'TargetUnreachable',
              `a worker in a pod cannot reach ${server}; pass --server with an address that it can`,
            ),
          ]
        : []),
    ],
  };
}
