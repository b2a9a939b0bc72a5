import { getApplication, startFailover } from './application.js';
import { connect } from './connect.js';
import {
  answerApproval,
  cancelExecution,
  createExecution,
  getExecution,
  revertExecution,
  continueExecution,
} from './requests.js';
import type { ClientOptions, DroverClient } from './types.js';
import { waitForExecution, watchExecution } from './watch.js';

/**
 * Creates a client for one cluster. It needs no Temporal address and does not have to be closed.
 *
 * @throws DroverError with the code `InvalidConfig`
 */
export function createClient(clientOptions: ClientOptions = {}): DroverClient {
  const connection = connect(clientOptions);
  return {
    namespace: connection.namespace,
    create: (plan, options) => createExecution(connection, plan, options),
    failover: (application, to, options) => startFailover(connection, application, to, options),
    getApplication: (name, options) => getApplication(connection, name, options),
    get: (ref, options) => getExecution(connection, ref, options),
    watch: (ref, options) => watchExecution(connection, ref, options),
    wait: (ref, options) => waitForExecution(connection, ref, options),
    cancel: (ref, options) => cancelExecution(connection, ref, options),
    approve: (ref, options) => answerApproval(connection, ref, 'approve', options),
    reject: (ref, options) => answerApproval(connection, ref, 'reject', options),
    continue: (ref, options) => continueExecution(connection, ref, options),
    revert: (ref, options) => revertExecution(connection, ref, options),
  };
}
