/** Finds the credentials that an action sends, and the addresses that receive them (S8.12). */
import { findTokenUse } from '../cloud/token-uses.js';
import { findPlaceholders } from '../template/placeholders.js';
import { listSecretUses } from '../template/secret-uses.js';
import type { Action, HTTPAction } from '../types.js';

/** A URL or a host name. It may contain placeholders. */
export interface Address {
  text: string;
  isUrl: boolean;
}

export interface CredentialRoute {
  /** The name of a Secret, which may contain placeholders. Absent for a secret output and for a cloud identity. */
  secret: string | undefined;
  address: Address;
}

/** @param namespace that of the plan */
export const listCredentialRoutes = (action: Action, namespace: string): CredentialRoute[] => [
  ...listHttpRoutes(action, namespace),
  ...listNotifyRoutes(action),
];

export const addressOf = ({ url = '', service }: HTTPAction, namespace: string): Address =>
  service === undefined ? toUrl(url) : toHost(`${service.name}.${service.namespace || namespace}.svc`);

const toUrl = (text = ''): Address => ({ text, isUrl: true });
const toHost = (text = ''): Address => ({ text, isUrl: false });

const toRoutes = (refs: readonly ({ name: string } | undefined)[], address: Address): CredentialRoute[] =>
  refs.flatMap((ref) => (ref === undefined ? [] : { secret: ref.name, address }));

function listHttpRoutes(action: Action, namespace: string): CredentialRoute[] {
  const { http, secrets } = action;
  if (http === undefined) return [];
  const { headersFrom = [], tls, auth } = http;
  const address = addressOf(http, namespace);
  const refs = [tls, auth?.basic, auth?.oauth2, auth?.awsSigV4].map((one) => one?.secretRef);
  return [
    ...toRoutes([...refs, ...headersFrom.map(({ secretKeyRef }) => secretKeyRef)], address),
    ...toRoutes([auth?.oauth2?.secretRef], toUrl(auth?.oauth2?.tokenUrl)),
    ...toRoutes([tls?.secretRef], toHost(tls?.serverName)),
    ...listSecretUses([http.headers, http.body], action).map(({ name, from }) => ({
      secret: from === undefined ? secrets?.[name]?.secretKeyRef?.name : undefined,
      address,
    })),
    ...(findTokenUse(auth, '') === undefined ? [] : [{ secret: undefined, address }]),
  ];
}

function listNotifyRoutes({ notify }: Action): CredentialRoute[] {
  const { url, headersFrom = [], pagerDuty, email } = notify ?? {};
  return [
    ...toRoutes(
      [pagerDuty?.routingKeySecretRef, ...headersFrom.map(({ secretKeyRef }) => secretKeyRef)],
      toUrl(url),
    ),
    ...toRoutes([email?.credentialsSecretRef], toHost(email?.host)),
  ];
}

/** Whether a placeholder can change the scheme, the host or the port. */
export function hasVariableOrigin({ text, isUrl }: Address): boolean {
  const [first] = findPlaceholders(text).placeholders;
  return first !== undefined && !(isUrl && /^\w+:\/\/[^/?#]*[/?#]/.test(text.slice(0, first.start)));
}

export const sendsCredentialsToVariableHost = (action: Action): boolean =>
  listCredentialRoutes(action, '').some(({ address }) => hasVariableOrigin(address));
