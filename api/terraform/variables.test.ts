import { describe, expect, it } from 'vitest';
import type { Variable } from './operation/terms.js';
import { passUndeclaredAsText, toHclString, validateVariableName, renderVariableFiles } from './variables.js';
import { collectSecretValues, listOutputSecrets } from './sensitive-values.js';

const variable = (over: Partial<Variable>): Variable => ({
  key: 'x',
  value: 'v',
  variableType: 'terraform',
  valueFormat: 'string',
  sensitive: false,
  ...over,
});

describe('environment variable names [T5.4]', () => {
  it.each([
    ...['PATH', 'HOME', 'TMPDIR', 'LANG', 'SSL_CERT_FILE', 'SSL_CERT_DIR', 'TF_IN_AUTOMATION', 'TF_INPUT'],
    ...[
      'TF_CLI_CONFIG_FILE',
      'TERRAFORM_CONFIG',
      'TF_CLI_ARGS',
      'TF_CLI_ARGS_plan',
      'TF_DATA_DIR',
      'TF_WORKSPACE',
    ],
    ...['TF_LOG', 'TF_LOG_PATH', 'TF_ENCRYPTION', 'TF_REATTACH_PROVIDERS', 'TF_STATE_PERSIST_INTERVAL'],
    ...['LD_PRELOAD', 'DYLD_INSERT_LIBRARIES', 'NODE_OPTIONS', 'node_options'],
  ])('rejects %s and lists the reserved names', (key) => {
    const refusal = validateVariableName({ key, variableType: 'environment' });
    expect(refusal).toEqual({
      reason: 'InvalidVariable',
      message: expect.stringContaining('the reserved names are PATH'),
    });
    expect(refusal?.message).toContain(`environment variable ${key} cannot be set`);
  });

  it.each(['AWS_REGION', 'TF_VAR_region', 'HTTPS_PROXY', '_x', 'PATHS'])('%s is allowed', (key) => {
    expect(validateVariableName({ key, variableType: 'environment' })).toBeUndefined();
  });

  it.each(['', '1A', 'A-B', 'A=B', 'A B', 'A\0', 'É'])('%j is not a valid name', (key) => {
    expect(validateVariableName({ key, variableType: 'environment' })?.message).toContain(
      'must not start with a digit',
    );
  });
});

describe('Terraform variable names', () => {
  it.each(['region', 'größe', 'a-b', '_x', 'PATH'])('%s is allowed', (key) => {
    expect(validateVariableName({ key, variableType: 'terraform' })).toBeUndefined();
  });

  it.each(['', '1a', 'a b', 'a=1\nb', 'count', 'for_each', 'version'])('%j is rejected', (key) => {
    expect(validateVariableName({ key, variableType: 'terraform' })?.reason).toBe('InvalidVariable');
  });
});

it('escapes strings so that HCL reads them literally', () => {
  expect(toHclString('a"b\\n${c}%{d}$${e}\n\u0007')).toBe('"a\\"b\\\\n$${c}%%{d}$$${e}\\n\\u0007"');
});

it('writes only Terraform variables to files, with one file per expression', () => {
  const files = renderVariableFiles([
    variable({ key: 'a', value: '${x}' }),
    variable({ key: 'b', value: '[1,\n2]', valueFormat: 'hcl' }),
    variable({ key: 'C', variableType: 'environment' }),
  ]);
  expect(files).toEqual(['b = (\n[1,\n2]\n)\n', 'a = "$${x}"\n']);
});

it('treats sensitive values, their lines and the strings in their expressions as secrets [T5.5]', () => {
  expect(
    collectSecretValues([
      variable({ value: 'open' }),
      variable({ value: 'shut', sensitive: true }),
      variable({ value: '{ a = "in\\"ner", b = "$${x}" }', valueFormat: 'hcl', sensitive: true }),
      variable({ value: '-----BEGIN-----\nabcdefgh\n}', sensitive: true, variableType: 'environment' }),
    ]),
  ).toEqual([
    'shut',
    '{ a = "in\\"ner", b = "$${x}" }',
    'in"ner',
    '${x}',
    '-----BEGIN-----\nabcdefgh\n}',
    '-----BEGIN-----',
    'abcdefgh',
  ]);
});

it('passes an auto value as text unless the root module declares its variable [T19.7]', () => {
  const root = [
    {
      name: 'a.tf',
      text: 'variable "quoted" {}\nvariable bare {}\n# variable "comment" {}\noutput "out" {}',
    },
    { name: 'b.tf.json', text: '{"variable": [{"json": {}}]}' },
  ];
  const keys = ['quoted', 'bare', 'json', 'comment', 'out'];
  const given = keys.map((key) => variable({ key, valueFormat: 'auto' }));
  expect(passUndeclaredAsText(given, root).map(({ valueFormat }) => valueFormat)).toEqual([
    'auto',
    'auto',
    'auto',
    'string',
    'string',
  ]);
});

it('takes only the credentials from a key file, and no short values from a sensitive object [T5.5]', () => {
  const value = JSON.stringify({ project_id: 'acme-prod', private_key: 'canary-key' });
  expect(collectSecretValues([variable({ value, sensitive: true })])).toEqual([value, 'canary-key']);
  expect(listOutputSecrets({ name: 'prod', port: 5432, password: 'short' })).toEqual(['short']);
});
