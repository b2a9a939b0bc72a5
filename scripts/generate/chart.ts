import { basename } from 'node:path';
import { stringify } from 'yaml';
import { ALL_KINDS } from '../../api/kinds.js';

const CHART = 'deploy/chart';
const NAMESPACE = 'drover-system';
const OCEANBASE_ENABLED = '(include "drover.oceanbase.enabled" .)';

/** Objects that have a Helm condition of their own, in addition to their file's condition. */
const CONDITIONS: Readonly<Record<string, string>> = {
  'drover-alarms': '.Values.bridge.alarms.enabled',
  'drover-codec': '.Values.bridge.codec.enabled',
  'drover-worker-clusternet': '.Values.clusternet.enabled',
};

/** Files that are copied into the chart unchanged: source path prefix, and destination under the chart's `files/`. */
const COPIED: Readonly<Record<string, string>> = {
  'deploy/crds/': 'crds/',
  'deploy/operators/oceanbase/crds.yaml': 'oceanbase/',
  'deploy/observability/dashboards/': 'dashboards/',
  'deploy/observability/alerts.yaml': '',
};

/** RBAC files and the Helm condition that enables each. */
const RBAC_CONDITIONS: Readonly<Record<string, string>> = {
  'deploy/rbac/bridge.yaml': '.Values.rbac.create',
  'deploy/rbac/worker.yaml': '.Values.rbac.create',
  'deploy/rbac/users.yaml': '.Values.rbac.userRoles',
  'deploy/rbac/profiles.yaml': 'and .Values.rbac.create .Values.profiles.enabled',
  'deploy/webhook/rbac.yaml': 'and .Values.rbac.create .Values.webhook.enabled',
  'deploy/operators/oceanbase/rbac.yaml': `and .Values.rbac.create ${OCEANBASE_ENABLED}`,
};

/**
 * Documents that are omitted from the chart. Helm creates the namespace, each component's template creates its
 * ServiceAccount, and the chart manages the webhook configurations, so the bridge needs no permission to create them.
 */
const OMITTED = /^kind: (Namespace|ServiceAccount)$|^ {2}name: drover-webhook-registration$/m;

/**
 * Generates chart files from the plain manifests, so that Helm and manual installations get the same CRDs, RBAC,
 * webhooks, alerts and dashboards.
 *
 * @param sources - the plain CRDs, RBAC, alerts and dashboards, keyed by path
 * @param webhooks - the webhook configurations for namespace `drover-system`
 */
export function generateChartFiles(
  sources: ReadonlyMap<string, string>,
  webhooks: Record<'bridge' | 'oceanbase', readonly object[]>,
): Map<string, string> {
  const files = new Map<string, string>();
  for (const [path, text] of sources) {
    const folder = Object.keys(COPIED).find((prefix) => path.startsWith(prefix));
    if (folder !== undefined) files.set(`${CHART}/files/${COPIED[folder] ?? ''}${basename(path)}`, text);
  }
  for (const [path, condition] of Object.entries(RBAC_CONDITIONS)) {
    const text = sources.get(path);
    if (text === undefined) throw new Error(`cannot generate the chart's RBAC: ${path} is missing`);
    const name = path.replace('deploy/', '').replaceAll('/', '-');
    files.set(
      `${CHART}/templates/generated/${name}`,
      renderTemplate(
        path,
        condition,
        text.split(/^---\n/m).filter((document) => !OMITTED.test(document)),
      ),
    );
  }
  files.set(
    `${CHART}/templates/generated/webhook-configurations.yaml`,
    renderTemplate(
      "the bridge's webhook definitions",
      '.Values.webhook.enabled',
      webhooks.bridge.map(renderWebhooks),
    ),
  );
  files.set(
    `${CHART}/templates/generated/operators-oceanbase-webhooks.yaml`,
    renderTemplate(
      "the OceanBase operator's webhook definitions",
      `and .Values.webhook.enabled ${OCEANBASE_ENABLED}`,
      webhooks.oceanbase.map(renderWebhooks),
    ),
  );
  return files;
}

const systemCondition = (system: string): string =>
  `(contains "${system}" ($.Values.bridge.settings.systems | default ""))`;
const WEBHOOK = /^ {2}- (?:.*\n {4})*?name: (.+)\n(?: {4}.*\n)+/gm;

const renderWebhooks = (configuration: object): string =>
  stringify(configuration, { lineWidth: 0, aliasDuplicateObjects: false }).replaceAll(
    WEBHOOK,
    wrapInSystemCondition,
  );

/** Installs the webhook for another project's kind only if its system is enabled. */
function wrapInSystemCondition(webhook: string, name: string): string {
  const system = ALL_KINDS.find(({ group }) => name.endsWith(`.${group}`))?.foreign?.system;
  return system === undefined ? webhook : `{{- if ${systemCondition(system)} }}\n${webhook}{{- end }}\n`;
}

/** Returns the path and text of the template with the ServiceAccounts and RBAC of an optional system. */
export function generateSystemRbacTemplate(system: string, rbac: string): [string, string] {
  const documents = rbac
    .replaceAll(
      'ramen-system',
      '{{ index $.Values.bridge.settings "ramen-namespace" | default "ramen-system" }}',
    )
    .split(/^---\n/m)
    .filter((document) => !/^kind: Namespace$/m.test(document));
  return [
    `${CHART}/templates/generated/${system}-rbac.yaml`,
    renderTemplate(
      `deploy/${system}/rbac.yaml`,
      `and .Values.rbac.create ${systemCondition(system)}`,
      documents,
    ),
  ];
}

/** Turns YAML documents into a Helm template that uses the release's namespace and the chart's labels. */
function renderTemplate(source: string, condition: string, documents: readonly string[]): string {
  const body = documents.map((document) => {
    const text = withLabels(document).replaceAll(NAMESPACE, '{{ .Release.Namespace }}');
    const own = CONDITIONS[nameOf(document)];
    return own === undefined ? `---\n${text}` : `{{- if ${own} }}\n---\n${text}{{- end }}\n`;
  });
  return `{{- /* Generated by \`npm run generate\` from ${source}. Do not edit. */}}\n{{- if ${condition} }}\n${body.join('')}{{- end }}\n`;
}

const NAME = /^metadata:\n {2}name: (.+)\n/m;

function nameOf(document: string): string {
  const name = NAME.exec(document)?.[1];
  if (name === undefined) throw new Error(`YAML document has no metadata.name: ${document.slice(0, 200)}`);
  return name;
}

/** Adds the chart's labels. Existing labels are kept unless the chart sets them too. */
function withLabels(document: string): string {
  const all = '    {{- include "drover.labels" $ | nindent 4 }}\n';
  const own = document.replace(/^ {4}app\.kubernetes\.io\/name: drover\n/m, '');
  const hasLabels = /^ {2}labels:\n/m.test(own);
  return hasLabels
    ? own.replace(/^ {2}labels:\n/m, (line) => line + all)
    : own.replace(NAME, (found) => `${found}  labels:\n${all}`);
}
