/**
 * Removes the objects that a migration creates once for all its clusters. This is the last part of both Rollbacking and
 * Cleaning.
 */
import { formatFirstFive, type MigrationFailure } from '../../api/migration/stages.js';
import type { StageDeadline } from './deadline.js';
import { callGlobalStep, type MigrationRunContext } from './run.js';
import { asWarning } from '../../api/core/warning.js';

/**
 * Removes the shared objects that no cluster needs any longer, the credential last (M5.5).
 *
 * @param options.targetFailure why the target is skipped
 * @returns the objects that could not be removed, with the reasons
 */
export async function removeSharedObjects(
  run: MigrationRunContext,
  deadline: StageDeadline,
  { targetFailure }: { targetFailure?: MigrationFailure } = {},
): Promise<Record<string, MigrationFailure>> {
  const { ports, created, dependents } = run;
  const leftovers: Record<string, MigrationFailure> = {};
  const bootstrap = await deadline.call(ports.source.removeBootstrap({}));
  if (!bootstrap.ok) leftovers['the bootstrap Secret'] = bootstrap.failure;
  if (targetFailure !== undefined) return { ...leftovers, 'the target': targetFailure };
  if (dependents.size > 0) {
    const message = asWarning(
      'CredentialKept',
      `the token, its permissions and automatic approval are kept because ${formatFirstFive([...dependents])} may need them`,
    );
    run.ledger.warn([{ reason: 'CredentialKept', message }]);
    return leftovers;
  }
  if (created.has('access')) {
    const access = await deadline.call(ports.target.removeAccess({}));
    if (access.ok) created.delete('access');
    else leftovers['the permissions on the target'] = access.failure;
  }
  if (created.has('credential')) {
    const credential = await callGlobalStep(run, deadline, ports.global.revokeCredential({}));
    if (credential.ok) created.delete('credential');
    else leftovers['the ManagedServiceAccount'] = credential.failure;
  }
  return leftovers;
}

/** Returns instructions for the user after a stage has left work unfinished. */
export function describeRetryAdvice(
  { input }: Pick<MigrationRunContext, 'input'>,
  request: 'rollback' | 'clean',
): string {
  const { namespace, name } = input.voucher.value;
  return `see ConfigMap ${namespace}/${name}, fix the cause, then run "drover migration ${request} ${name}"`;
}
