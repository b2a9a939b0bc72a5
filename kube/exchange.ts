/** A request's verb, as Kubernetes RBAC names it. */
export type RequestVerb = 'get' | 'list' | 'watch' | 'create' | 'update' | 'patch' | 'delete';

/** One API server request and its response, for metrics. */
export interface KubeRequestRecord {
  verb: RequestVerb;
  /**
   * For example `pods`, `jobs.batch` or `pods/log`. `none` for non-resource requests such as discovery and readiness.
   */
  resource: string;
  /** The HTTP status code, `unreachable` if there was no response, or `aborted` if the caller cancelled the request. */
  code: string;
  /** Time until the response headers arrived. */
  seconds: number;
}

/** Called for every request, including failed ones and retries. */
export type KubeRequestObserver = (exchange: KubeRequestRecord) => void;

const VERBS = { POST: 'create', PUT: 'update', PATCH: 'patch', DELETE: 'delete' } as const;
/** Subresources of a Namespace. Any other path segment after a namespace's name is a resource in that namespace. */
const NAMESPACE_SUBRESOURCES: ReadonlySet<string | undefined> = new Set([undefined, 'status', 'finalize']);

/** The parts of a request that determine its verb and resource. */
interface RequestTarget {
  method: 'GET' | keyof typeof VERBS;
  path: string;
  query?: Record<string, string | number | boolean | undefined>;
}

/** Derives a request's verb and resource, without object or namespace names. */
export function classifyKubeRequest({
  method,
  path,
  query,
}: RequestTarget): Pick<KubeRequestRecord, 'verb' | 'resource'> {
  const [, root, ...parts] = path.split('/');
  const isGroup = root === 'apis';
  // `/api/v1/…` and `/apis/GROUP/VERSION/…`.
  const rest = isGroup ? parts.slice(2) : root === 'api' ? parts.slice(1) : [];
  const inside = rest[0] === 'namespaces' && !NAMESPACE_SUBRESOURCES.has(rest[2]) ? rest.slice(2) : rest;
  const [plural = '', name, subresource] = inside;
  const group = isGroup ? `.${parts[0]}` : '';
  const part = subresource === undefined ? '' : `/${subresource}`;
  return {
    verb: method === 'GET' ? readVerb(plural !== '' && name === undefined, query) : VERBS[method],
    resource: plural === '' ? 'none' : `${plural}${group}${part}`,
  };
}

function readVerb(isCollection: boolean, query: RequestTarget['query']): RequestVerb {
  if (query?.watch === true || query?.watch === 'true') return 'watch';
  return isCollection ? 'list' : 'get';
}
