/** `drover join` (O12.16). */
import { errorMessage } from '../../../../api/core/errors.js';
import { countOf } from '../../../../api/core/text.js';
import { readClusterUid } from '../../../../kube/cluster-id.js';
import { mapWithLimit } from '../../../../runtime/concurrency.js';
import { CliError, usageError } from '../../core/cli-error.js';
import { confirmAction } from '../../core/confirm.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { openNamedContext } from '../../core/named-context.js';
import { announceIfMany, withProgress } from '../../core/progress.js';
import { deriveAccess, deriveCustomGrants } from '../join/access.js';
import { describeAccount, listAccountObjects } from '../join/account.js';
import { applyJoin } from '../join/apply.js';
import { assertOneCluster, planJoin, type Join } from '../join/changes.js';
import { buildJoinPrompt, describeNamespaces } from '../join/prompt.js';
import { readManifestSources } from '../manifests/sources.js';
import { parseParams } from '../params.js';
import { readPlanFiles } from '../rbac/plan-files.js';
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

const CONCURRENT_ACCOUNTS = 8;

export async function runJoinCommand(
  context: CommandContext,
  name: string,
  options: JoinOptions,
): Promise<number> {
  assertServer(options.server);
  const own = await context.openCluster();
  const sources = await readManifestSources(options.file);
  const { length: count } = sources.texts;
  announceIfMany(context.terminal, count, `deriving the permissions from ${count} files`);
  const files = readPlanFiles(sources, own.namespace);
  const accesses = deriveAccess(files, name, {
    params: parseParams(options.param ?? []),
    readsSecrets: options.readSecrets,
    namespace: context.options.namespace,
  });
  printWarnings(
    context,
    accesses.flatMap(({ rbac }) => describeGaps(rbac, { withAdvice: false })),
  );
  const target = await openNamedContext(context, '--from-context', options.fromContext);
  const applications = files.applications.filter(({ spec }) => spec.sites.includes(name));
  const [installation, cluster, findCustomGrants] = await Promise.all([
    readClusterUid(own.kube),
    readClusterUid(target.kube),
    deriveCustomGrants(target.kube, applications),
  ]);
  const joins = await mapAccounts(context, 'checked', accesses, async ({ namespace, grants }) => {
    const request = {
      ...options,
      account: describeAccount({ installation, namespace, name }),
      grants: [...grants, ...(await findCustomGrants(namespace))],
      namespaces: applications.flatMap(({ metadata, spec }) =>
        metadata.namespace === namespace ? spec.namespaces : [],
      ),
      own: own.kube,
      target,
      cluster,
    };
    return { request, plan: await planJoin(request) };
  });
  assertOneCluster(joins);
  if (options.dryRun === true) return printManifests(context, joins);
  const { terminal } = context;
  const servers = [...new Set(joins.map(({ plan }) => plan.server))].join(' and ');
  const subject = `the plans in ${describeNamespaces(joins)} reach ${servers} through Secret ${name}`;
  const due = joins.filter(
    ({ plan }) => plan.changes.length + plan.revoked.length > 0 || plan.secret !== undefined,
  );
  if (due.length === 0) {
    terminal.out(`nothing to change: ${subject}`);
    return EXIT.ok;
  }
  await confirmAction(terminal, buildJoinPrompt(due, target, own), options.yes === true);
  await applyJoins(context, due);
  terminal.out(`${terminal.outStyle.sign('Succeeded')} ${subject}`);
  const oldTokens = joins.reduce((sum, { plan }) => sum + plan.oldTokens, 0);
  if (oldTokens > 0)
    terminal.note(
      `${countOf(oldTokens, 'earlier token')} still valid; once "ready --now" passes, repeat this command with --revoke instead of --rotate`,
    );
  return EXIT.ok;
}

function mapAccounts<T, Result>(
  { terminal }: CommandContext,
  verb: string,
  items: readonly T[],
  work: (item: T) => Promise<Result>,
): Promise<Result[]> {
  let done = 0;
  return withProgress(
    terminal,
    () => `${verb} ${done} of ${countOf(items.length, 'account')}`,
    () => mapWithLimit(items, CONCURRENT_ACCOUNTS, (item) => work(item).finally(() => (done += 1))),
  );
}

/** An account that fails is taken back, and no further one is begun, because the cause is usually the same for all. */
async function applyJoins(context: CommandContext, joins: readonly Join[]): Promise<void> {
  const isSingle = joins.length === 1;
  const report = isSingle ? context.terminal.note : (): void => undefined;
  await mapAccounts(context, 'joined', joins, (join) =>
    applyJoin(join.request, join.plan, report).catch((error: unknown) => {
      if (isSingle || !(error instanceof CliError)) throw error;
      throw new CliError(`${describeNamespaces([join])}: ${errorMessage(error)}`, {
        hints: [...error.hints, 'other namespaces may have been joined; repeat the command to join the rest'],
        cause: error,
      });
    }),
  );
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

function printManifests({ terminal }: CommandContext, joins: readonly Join[]): number {
  const objects = joins.flatMap(({ request }) => listAccountObjects(request.account, request.grants));
  // The accounts share their namespace.
  const first = objects.find(({ kind }) => kind === 'Namespace');
  terminal.out(formatManifests(objects.filter((one) => one.kind !== 'Namespace' || one === first)).trimEnd());
  const { target, account } = joins[0]?.request ?? {};
  terminal.note(
    `nothing was changed; join would add these to context "${target?.context}", and store a token in Secret ${account?.secret.name} of ${describeNamespaces(joins)}`,
  );
  return EXIT.ok;
}
