/** Validates variable names, and prepares variable values for the engine (T5.4). */
import type { Refusal } from '../core/refusal.js';
import type { Variable } from './operation/terms.js';
import type { ConfigFile } from './source/config-scan.js';
import { findVariableNames } from './source/hcl-blocks.js';
import { findJsonBlocks } from './json/blocks.js';

/** Environment variables that Drover sets for the engine. Workspace variables may not override them. */
export const ENGINE_MANAGED_ENV_VARS = [
  'PATH',
  'HOME',
  'TMPDIR',
  'LANG',
  'SSL_CERT_FILE',
  'SSL_CERT_DIR',
  'TF_IN_AUTOMATION',
  'TF_INPUT',
  'TF_CLI_CONFIG_FILE',
] as const;

/**
 * Environment variables that change where state, plugins, logs or code come from. A trailing `*` matches any suffix.
 */
export const ENGINE_FORBIDDEN_ENV_VARS = [
  'TF_CLI_ARGS*',
  'TF_DATA_DIR',
  'TF_WORKSPACE',
  'TF_LOG*',
  'TF_ENCRYPTION',
  'TF_REATTACH_PROVIDERS',
  'TF_STATE_PERSIST_INTERVAL',
  // The older name of TF_CLI_CONFIG_FILE.
  'TERRAFORM_CONFIG',
  'LD_*',
  'DYLD_*',
  'NODE_OPTIONS',
] as const;

/** The workspace fields that take the place of forbidden variables, by prefix of the variable's name. */
const REPLACING_FIELDS = [
  ['TF_CLI_ARGS', 'spec.varFiles, spec.parallelism or spec.overrideBackend'],
  ['TF_WORKSPACE', 'spec.terraformWorkspace'],
  ['TF_LOG', 'spec.logLevel'],
] as const;

const ENVIRONMENT_NAME = /^[A-Za-z_][A-Za-z0-9_]*$/;
/** The syntax of input variable names in both engines. */
const TERRAFORM_NAME = /^[\p{ID_Start}_][\p{ID_Continue}-]*$/u;
/** Names that the engines reserve in a `module` block. */
const RESERVED_NAMES = new Set([
  'source',
  'version',
  'providers',
  'count',
  'for_each',
  'lifecycle',
  'depends_on',
  'locals',
]);

/** Returns an `InvalidVariable` refusal if a variable's name is not allowed. */
export function validateVariableName({
  key,
  variableType,
}: Pick<Variable, 'key' | 'variableType'>): Refusal | undefined {
  const message = variableType === 'environment' ? validateEnvironmentName(key) : validateTerraformName(key);
  return message === undefined ? undefined : { reason: 'InvalidVariable', message };
}

function validateEnvironmentName(key: string): string | undefined {
  if (!ENVIRONMENT_NAME.test(key)) {
    return `environment variable ${JSON.stringify(key)}: a name may contain only letters, digits and _, and must not start with a digit`;
  }
  const upper = key.toUpperCase();
  const isRefused = [...ENGINE_MANAGED_ENV_VARS, ...ENGINE_FORBIDDEN_ENV_VARS].some((name) =>
    name.endsWith('*') ? upper.startsWith(name.slice(0, -1)) : upper === name,
  );
  if (!isRefused) return undefined;
  const [, fields] = REPLACING_FIELDS.find(([prefix]) => upper.startsWith(prefix)) ?? [];
  return (
    `environment variable ${key} cannot be set by a workspace; ` +
    (fields === undefined ? '' : `use ${fields} instead; `) +
    `the reserved names are ${[...ENGINE_MANAGED_ENV_VARS, ...ENGINE_FORBIDDEN_ENV_VARS].join(', ')}`
  );
}

function validateTerraformName(key: string): string | undefined {
  if (!TERRAFORM_NAME.test(key)) {
    return `variable ${JSON.stringify(key)}: a name may contain only letters, digits, _ and -, and must start with a letter or _`;
  }
  return RESERVED_NAMES.has(key)
    ? `variable ${key} has a name that the engines reserve: ${[...RESERVED_NAMES].join(', ')}`
    : undefined;
}

export const listDeclaredVariables = (root: readonly ConfigFile[]): string[] => [
  ...new Set(
    root.flatMap(({ name, text }) =>
      name.endsWith('.json')
        ? findJsonBlocks(text, 'variable').flatMap((block) => Object.keys(block))
        : findVariableNames(text),
    ),
  ),
];

export const listUndeclared = (
  variables: readonly { key: string; variableType?: string | undefined }[],
  declared: readonly string[],
): string[] =>
  variables
    .filter(({ key, variableType }) => variableType !== 'environment' && !declared.includes(key))
    .map(({ key }) => key);

/**
 * Gives the format `string` to each `auto` variable that the root module does not declare. The engine only warns about
 * such a variable in a file, but fails if it is in a `-var` argument.
 */
export function passUndeclaredAsText(
  variables: readonly Variable[],
  root: readonly ConfigFile[],
): Variable[] {
  const declared = new Set(listDeclaredVariables(root));
  return variables.map((variable) =>
    variable.valueFormat === 'auto' && !declared.has(variable.key)
      ? { ...variable, valueFormat: 'string' }
      : variable,
  );
}

/**
 * Renders the terraform variables as variable files. Files are used because values may be too long for a command line,
 * which every user on the host can also read. Each HCL expression gets its own file, because two expressions in one
 * file could capture the value between them. Values in the format `auto` are passed as arguments instead.
 */
export function renderVariableFiles(variables: readonly Variable[]): string[] {
  const own = variables.filter(({ variableType }) => variableType === 'terraform');
  const texts = own.flatMap(({ key, value, valueFormat }) =>
    valueFormat === 'hcl' || valueFormat === 'auto' ? [] : `${key} = ${toHclString(value)}\n`,
  );
  return [
    // Parentheses allow an expression to span lines.
    ...own.flatMap(({ key, value, valueFormat }) =>
      valueFormat === 'hcl' ? `${key} = (\n${value}\n)\n` : [],
    ),
    ...(texts.length === 0 ? [] : [texts.join('')]),
  ];
}

/** Quotes a value as an HCL string literal. */
export function toHclString(value: string): string {
  const escaped = value.replaceAll(/["\\]|\p{Cc}|[$%]\{/gu, (part) => {
    if (part === '"' || part === '\\') return `\\${part}`;
    // `$${` and `%%{` escape sequences that would otherwise start a template.
    if (part.length === 2) return `${part[0]}${part}`;
    return HCL_ESCAPES[part] ?? `\\u${part.charCodeAt(0).toString(16).padStart(4, '0')}`;
  });
  return `"${escaped}"`;
}

const HCL_ESCAPES: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' };
