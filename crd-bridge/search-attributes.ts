/** Runs are started with search attributes only if all of them are registered. Without them, runs are found by ID. */
import type { NativeConnection } from '@temporalio/worker';
import { isRefusedByTemporal } from '../runtime/temporal/refused-by-temporal.js';
import { SEARCH_ATTRIBUTES } from '../workflows/plan/contract.js';
import type { Log } from './core/log.js';

type Services = Pick<NativeConnection, 'operatorService' | 'workflowService'>;

const KEYWORD = 2;

/** Registers the missing search attributes, and returns whether all of them can be used. */
export async function registerSearchAttributes(
  connection: Services,
  namespace: string,
  log: Log,
): Promise<boolean> {
  try {
    const { customAttributes } = await connection.operatorService.listSearchAttributes({ namespace });
    const missing = SEARCH_ATTRIBUTES.filter((name) => customAttributes[name] === undefined);
    if (missing.length === 0) return true;
    await connection.operatorService.addSearchAttributes({
      namespace,
      searchAttributes: Object.fromEntries(missing.map((name) => [name, KEYWORD])),
    });
    log.info({ missing, namespace }, 'registered search attributes');
    return true;
  } catch (error) {
    if (await canQuerySearchAttributes(connection, namespace)) return true;
    log.warn(
      { err: error, attributes: SEARCH_ATTRIBUTES },
      `${isRefusedByTemporal(error) ? 'not permitted to' : 'could not'} register search attributes, so runs start without them until an administrator registers them as Keyword`,
    );
    return false;
  }
}

/**
 * Checks the attributes without the operator service, which Temporal Cloud does not offer. A query that names an
 * unregistered attribute is rejected.
 */
export const canQuerySearchAttributes = (
  { workflowService }: Services,
  namespace: string,
): Promise<boolean> =>
  workflowService
    .listWorkflowExecutions({
      namespace,
      pageSize: 1,
      query: SEARCH_ATTRIBUTES.map((name) => `${name} = "-"`).join(' AND '),
    })
    .then(
      () => true,
      () => false,
    );
