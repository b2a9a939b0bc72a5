/** Routes a request to a Service through a port-forward (S11.8). */
import type { Duplex } from 'node:stream';
import { formatFieldValue } from '../../../../api/core/schemas/fields.js';
import type { HttpService } from '../../../../api/plan/actions/http-service.js';
import type { HTTPAction } from '../../../../api/plan/actions/http.js';
import { renderUrl } from '../../../../api/plan/template/render-http.js';
import { RenderError } from '../../../../api/plan/template/render-scope.js';
import { renderString } from '../../../../api/plan/template/render.js';
import { KubeError, isNotFound } from '../../../../kube/error.js';
import { forwardPort } from '../../../../kube/pods/port-forward.js';
import type { EgressPolicy } from '../../../core/egress.js';
import { fromKubeError } from '../../../core/kube-errors.js';
import type { Attempt } from '../../attempt/handler.js';
import type { PodContext } from '../../pods/pod-access.js';
import { renderObjectName } from '../../pods/pod-access.js';
import type { ServiceAddress } from '../../pods/service-endpoint.js';
import { findServiceEndpoint } from '../../pods/service-endpoint.js';
import type { HttpRequest, Unanswered } from './http-send.js';

/** @throws RenderError */
export function renderServiceAddress(
  { namespace, name, port }: HttpService,
  { scope, task }: Attempt,
): ServiceAddress {
  return {
    namespace: renderObjectName(
      namespace || task.run.plan.namespace,
      'http.service.namespace',
      'label',
      scope,
    ),
    name: renderObjectName(name, 'http.service.name', 'label', scope),
    port: port === undefined ? undefined : renderString(String(port), scope),
  };
}

/** @throws RenderError */
export function renderRoute(
  { url = '', service, path = '/' }: HTTPAction,
  attempt: Attempt,
  egress: EgressPolicy,
): Pick<HttpRequest, 'url' | 'openTunnel'> {
  if (service === undefined) return { url: new URL(renderUrl(url, attempt.scope)) };
  const address = renderServiceAddress(service, attempt);
  const { name, namespace, port = '' } = address;
  const plainPath = renderString(path, attempt.scope);
  if (!plainPath.startsWith('/'))
    throw new RenderError('InvalidURL', `http.path is ${formatFieldValue(plainPath)}; must begin with "/"`);
  const origin = `${service.scheme ?? 'http'}://${name}.${namespace}.svc${/^\d+$/.test(port) ? `:${port}` : ''}`;
  return {
    url: new URL(renderUrl(origin + path, attempt.scope)),
    openTunnel: (signal) => connectToService(address, { ...attempt, signal, egress }),
  };
}

async function connectToService(
  address: ServiceAddress,
  context: Attempt & PodContext,
): Promise<Duplex | Unanswered> {
  const { kube, signal, identity } = context;
  const shown = `Service ${address.namespace}/${address.name}`;
  try {
    const endpoint = await findServiceEndpoint(address, context);
    return 'kind' in endpoint ? endpoint : await forwardPort(kube, endpoint.pod, endpoint.port, signal);
  } catch (error) {
    if (signal.aborted)
      return { kind: 'interrupted', effect: 'None', message: `the API server has not connected to ${shown}` };
    if (!(error instanceof KubeError)) throw error;
    const failure = fromKubeError(error, { identity, effect: 'None' });
    const message = `cannot connect to ${shown}: ${failure.message}`;
    // The pod has just been deleted.
    return isNotFound(error)
      ? { kind: 'retry', reason: 'NoEndpoints', message, round: 'Refused' }
      : { ...failure, message };
  }
}
