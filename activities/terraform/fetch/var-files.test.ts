import { expect, it } from 'vitest';
import { collectMaskedTexts, collectSecretValues } from '../../../api/terraform/sensitive-values.js';
import type { SourceEntry } from './source.js';
import { listVarFileSecrets } from './var-files.js';

const DECLARATIONS = `
variable "password" { sensitive = true }
variable "region" {}
variable "db" {
  type      = any
  sensitive = true
}
variable "pem" { sensitive = true }
`;

const FILES = {
  'net/terraform.tfvars': 'password = "pw\\"1"\nregion = "europe-west-9"\n# password = "commented-out"',
  'net/a.auto.tfvars.json': '{"password": "from-json", "region": "europe-west-8"}',
  'common.tfvars':
    'db = {\n  host = "db.shop.example"\n  "token" : "t0ken"\n}\npem = <<EOT\nfirst-line\nEOT\n',
  'net/unused.tfvars': 'password = "never-read"',
};

it('masks what var-files give to sensitive variables, and withholds outputs only for credentials [T5.5]', async () => {
  const entries = Object.entries(FILES).map(
    ([path, text]) => ({ path, kind: 'file', content: { text: () => Promise.resolve(text) } }) as SourceEntry,
  );
  const root = { folder: 'net', files: [{ name: 'main.tf', text: DECLARATIONS }] };
  const found = await listVarFileSecrets(entries, root, ['../common.tfvars']);
  const masked = collectMaskedTexts(found).filter((text) => !text.startsWith('{'));
  expect(masked.sort()).toEqual(['db.shop.example', 'first-line', 'from-json', 'pw"1', 't0ken']);
  expect(collectSecretValues(found)).not.toContain('db.shop.example');
});
