/** The client's methods for DRApplications. A move is an ordinary execution. */
import { checkMove, findSiteState, movePlanName } from '../../api/plan/application/moves.js';
import { APPLICATION_TYPE } from '../../api/plan/application/names.js';
import type { DRApplication } from '../../api/plan/application/schema.js';
import { runCall } from './call.js';
import type { Connection } from './connect.js';
import { DroverError } from './errors.js';
import { createExecution } from './requests.js';
import type { Application, CallOptions, CreateOptions, Execution } from './types.js';

async function readApplication(
  { kube, namespace }: Connection,
  name: string,
  options: CallOptions,
): Promise<DRApplication> {
  if (!name) throw new DroverError('Invalid', 'the name of the application is empty; pass a name');
  const what = `application ${namespace}/${name}`;
  const found = await runCall(`the read of ${what}`, options, (call) =>
    kube.get<DRApplication>({ ...APPLICATION_TYPE, namespace, name }, call),
  );
  if (found === undefined) throw new DroverError('NotFound', `${what} does not exist`);
  return found;
}

export async function getApplication(
  connection: Connection,
  name: string,
  options: CallOptions = {},
): Promise<Application> {
  const application = await readApplication(connection, name, options);
  const { metadata, spec, status = {} } = application;
  const ready = status.conditions?.find(({ type }) => type === 'Ready');
  return {
    name,
    namespace: connection.namespace,
    activeSite: status.activeSite,
    sites: spec.sites.map((site) => ({ name: site, state: findSiteState(application, site) })),
    ready: ready?.status === 'True' && ready.observedGeneration === metadata.generation,
    reason: ready?.reason,
    message: ready?.message,
    gaps: status.gaps ?? [],
  };
}

export async function startFailover(
  connection: Connection,
  name: string,
  to: string,
  options: CreateOptions = {},
): Promise<Execution> {
  const application = await readApplication(connection, name, options);
  const { sites } = application.spec;
  if (!sites.includes(to))
    throw new DroverError('Invalid', `application "${name}" has no site "${to}"; pass ${sites.join(' or ')}`);
  const refusal = checkMove(application, to);
  if (refusal !== undefined) throw new DroverError('Refused', refusal.message, { reason: refusal.reason });
  return createExecution(connection, movePlanName(name, to), options);
}
