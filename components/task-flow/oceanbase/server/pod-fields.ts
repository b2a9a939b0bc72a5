/** What `podFields` adds to a server's Pod (F7.22). */
import type { ReadContext, Violation } from 'drover/operator';
import type { OBServer, ServerTemplate } from '../kinds/cluster.js';
import { clusterNameOf } from '../relations.js';

type Server = Pick<ReadContext<typeof OBServer>, 'object' | 'spec'>;

interface PodFields {
  labels: Record<string, string>;
  annotations: Record<string, string>;
  spec: Record<string, unknown>;
}

/** The Pod spec fields that are copied as they are. */
const LITERAL_FIELDS = [
  'schedulerName',
  'priorityClassName',
  'runtimeClassName',
  'preemptionPolicy',
  'priority',
  'securityContext',
  'dnsPolicy',
  'serviceAccountName',
];

const REFERENCE = /\$\{([\w.-]+)\}/g;
const VARIABLES = new Map<string, (server: Server) => string>([
  ['observer-name', ({ object }) => object.metadata.name],
  ['obzone-name', ({ object }) => object.metadata.labels?.['ref-obzone'] ?? ''],
  ['obcluster-name', ({ object }) => clusterNameOf(object)],
  ['obcluster-cluster-name', ({ spec }) => spec.clusterName],
  ['obcluster-cluster-id', ({ spec }) => String(spec.clusterId)],
]);

export function resolvePodFields(server: Server): PodFields {
  const { labels, annotations, hostName, subdomain, ...others } =
    server.spec.observerTemplate.podFields ?? {};
  const expand = (text: string): string =>
    text.replaceAll(REFERENCE, (reference, name: string) => VARIABLES.get(name)?.(server) ?? reference);
  const expandValues = (values: unknown): Record<string, string> =>
    Object.fromEntries(
      Object.entries(values ?? {}).map(([key, value]) => [key, expand(String(value ?? ''))]),
    );
  const fields = [
    ...Object.entries(others).filter(([field]) => LITERAL_FIELDS.includes(field)),
    ...Object.entries(expandValues({ hostname: hostName, subdomain })),
  ];
  return {
    labels: expandValues(labels),
    annotations: expandValues(annotations),
    // An empty string means "not set" to ob-operator, but the API server rejects it in some fields.
    spec: Object.fromEntries(fields.filter(([, value]) => value !== '')),
  };
}

/** Annotations are not checked: they can hold any text, such as another tool's variables. */
export const findUnknownVariables = (template: ServerTemplate | undefined, path: string): Violation[] =>
  ['hostName', 'subdomain', 'labels'].flatMap((field) =>
    [...JSON.stringify(template?.podFields?.[field] ?? '').matchAll(REFERENCE)]
      .filter(([, name = '']) => !VARIABLES.has(name))
      .map(([reference]) => ({
        path: `${path}.podFields.${field}`,
        message: `has the unknown variable ${reference}, which makes the Pod invalid; use one of ${[...VARIABLES.keys()].join(', ')}`,
      })),
  );
