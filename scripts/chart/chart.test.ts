/** Checks that the chart's settings and resources match the components' options and manifests. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { describeOperatorProgram } from '../../components/task-flow/kit/config.js';
import oceanbase from '../../components/task-flow/oceanbase/operator.js';
import { BRIDGE } from '../../crd-bridge/config.js';
import { versions } from '../../local/binaries/versions.js';
import { listDocumentedOptions, environmentVariablesFor } from '../../runtime/options/option.js';
import type { OptionTable } from '../../runtime/options/option.js';
import { WORKER } from '../../worker/config.js';

const read = (path: string): string => readFileSync(path, 'utf8');

interface Schema {
  description?: string;
  type?: string;
  $ref?: string;
  enum?: string[];
  minimum?: number;
  maximum?: number;
  properties?: Record<string, Schema>;
  additionalProperties?: unknown;
  items?: Schema;
  required?: string[];
}
const schema = JSON.parse(read('deploy/chart/values.schema.json')) as Schema & {
  definitions: Record<string, Schema>;
};
const resolved = (node: Schema): Schema =>
  node.$ref === undefined ? node : (schema.definitions[node.$ref.replace('#/definitions/', '')] ?? {});
const at = (...path: string[]): Schema =>
  path.reduce<Schema>((node, name) => resolved(resolved(node).properties?.[name] ?? {}), schema);
const settingsOf = (component: string): Record<string, Schema> => at(component, 'settings').properties ?? {};

/** Options that are set by other chart values or do not apply in a pod. */
const EXCLUDED_OPTIONS =
  /^(kubeconfig|namespace|health-|metrics-|profile-|log-level|encryption-keys|journal-|standby|seal-ring|accept-unsealed-until|webhook-|codec-|alarm-|vcs-webhook-|egress-(allow|deny|never)$|temporal-ui|shutdown-grace-seconds|site$|only$|deployment-name|console-url)/;
const components: Record<string, OptionTable> = {
  bridge: BRIDGE.options,
  worker: WORKER.options,
  oceanbase: describeOperatorProgram(oceanbase).options,
};
const optionsOf = (component: string): [string, OptionTable[string]][] =>
  listDocumentedOptions(components[component] ?? {}).filter(([name]) => !EXCLUDED_OPTIONS.test(name));

/** Values that may be absent: they have alternatives, are optional, or (from `dev` on) are missing in values reused from an earlier chart. */
const REPLACEABLE =
  /^(maxUnavailable|requests|limits|dev|port|hostNetwork|podSecurityContext|dns|dnsPorts|console|logApiTokens|oceanbase|journal|standby)$/;

describe.each(Object.keys(components))('settings of the %s', (component) => {
  it('match its options, except those that other values set', () => {
    const names = optionsOf(component).map(([name]) => name);
    expect(names.length).toBeGreaterThan(5);
    expect(Object.keys(settingsOf(component)).sort()).toEqual(names.sort());
  });

  it('are passed as environment variables with matching names', () => {
    for (const [name, option] of optionsOf(component))
      expect(environmentVariablesFor(name, option)).toContain(
        `DROVER_${name.toUpperCase().replaceAll('-', '_')}`,
      );
  });

  it('accept the same enums, booleans and number ranges as its options', () => {
    for (const [name, option] of optionsOf(component)) {
      const { type, enum: choices, minimum = 0, maximum } = resolved(settingsOf(component)[name] ?? {});
      const accepts = (value: unknown): boolean => 'value' in option.read(String(value));
      const { placeholder } = option.type;
      if (placeholder === 'number') {
        expect(type, name).toBe('integer');
        expect([minimum, maximum ?? 1_000_000].map(accepts), name).toEqual([true, true]);
        expect([minimum - 1, (maximum ?? Infinity) + 1].map(accepts), name).toEqual([false, false]);
      } else if (option.type.isSwitch === true) expect(type, name).toBe('boolean');
      else if (placeholder.includes('|')) expect(choices, name).toEqual(placeholder.split('|'));
      else expect(type, name).toBe('string');
    }
  });

  it('are validated as durations if and only if they are durations', () => {
    const [, list = ''] =
      /define "drover.settings.forms" -\}\}\n([^]*?)\{\{- end/.exec(
        read('deploy/chart/templates/_forms.tpl'),
      ) ?? [];
    const forms = parse(list) as Record<string, string>;
    for (const [name, option] of optionsOf(component))
      expect(forms[name] === 'duration', name).toBe(option.type.placeholder === 'duration');
    const known = Object.keys(components)
      .flatMap(optionsOf)
      .map(([name]) => name);
    for (const name of Object.keys(forms)) expect(known).toContain(name);
  });
});

describe('values', () => {
  it('are all described in the schema, which allows no others', () => {
    const problems: string[] = [];
    const visit = (node: Schema, path: string): void => {
      const { type, properties, items, additionalProperties } = resolved(node);
      const isMap = properties === undefined;
      if (type === 'object' && !isMap && additionalProperties !== false) problems.push(`${path} is open`);
      for (const [name, child] of Object.entries(properties ?? {})) {
        const isSetting = path.endsWith('.settings');
        if (!isSetting && (child.description ?? resolved(child).description) === undefined)
          problems.push(`${path}.${name} is not explained`);
        visit(child, `${path}.${name}`);
      }
      if (items?.properties !== undefined && items.description !== undefined) visit(items, `${path}[]`);
    };
    visit(schema, '');
    expect(problems).toEqual([]);

    const given = Object.keys(parse(read('deploy/chart/values.yaml')) as object);
    expect(['global', ...given].sort()).toEqual(Object.keys(schema.properties ?? {}).sort());
  });

  it('request the same measured resources as deploy/programs', () => {
    const values = parse(read('deploy/chart/values.yaml'), { merge: true }) as Record<
      string,
      { resources: object }
    >;
    for (const component of ['bridge', 'worker']) {
      const deployment = parseAllDocuments(read(`deploy/programs/${component}.yaml`), { merge: true })
        .map((document) => document.toJS() as { kind: string; spec: Deployment })
        .find(({ kind }) => kind === 'Deployment');
      const [container] = deployment?.spec.template.spec.containers ?? [];
      expect(values[component]?.resources).toEqual(container?.resources);
    }
  });

  it('that have a default are required, because the templates rely on them', () => {
    const values = parse(read('deploy/chart/values.yaml'), { merge: true }) as Record<string, unknown>;
    const missing: string[] = [];
    const visit = (node: Schema, value: unknown, path: string): void => {
      // The components have the same defaults, so that a journal can be added to reused values.
      if (path === '.journal') return;
      const { properties, required = [] } = resolved(node);
      if (properties === undefined || typeof value !== 'object' || value === null) return;
      for (const [name, child] of Object.entries(value)) {
        if (!required.includes(name) && !REPLACEABLE.test(name)) missing.push(`${path}.${name}`);
        visit(properties[name] ?? {}, child, `${path}.${name}`);
      }
    };
    visit(schema, values, '');
    // The values that an earlier release stored lack these, and an upgrade may reuse them.
    expect(missing).toEqual(['clientAuth', 'parameters', 'token'].map((name) => `.console.oidc.${name}`));
  });

  it('use the tested Temporal version for the development server', () => {
    expect(parse(read('deploy/chart/values.yaml'))).toMatchObject({
      temporal: { dev: { enabled: false, image: `temporalio/temporal:${versions.temporal}` } },
    });
  });

  it('in Chart.yaml match the package version', () => {
    const { version } = JSON.parse(read('package.json')) as { version: string };
    expect(parse(read('deploy/chart/Chart.yaml'))).toMatchObject({ version, appVersion: version });
  });
});

interface Deployment {
  template: { spec: { containers: { resources: object }[] } };
}
