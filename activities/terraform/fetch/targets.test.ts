import { expect, it } from 'vitest';
import { assertTargetsDeclared } from './targets.js';

const files = [
  {
    name: 'main.tf',
    text: `module "site" {\n  source = "./site"\n}\nmodule "vpc" {\n  source = "acme/vpc/aws"\n}
      # module "standby" {}
      resource "terraform_data" "db" { count = 0 }`,
  },
  { name: 'more.tf.json', text: '{"resource": {"terraform_data": {"dns": {}}}, "module": {"cdn": {}}}' },
];
const entries = [
  { kind: 'file', path: 'site/main.tf', content: new Blob(['resource "terraform_data" "vm" {}']) },
];
const check = (target: string) => assertTargetsDeclared([target], { folder: '', files }, entries as never);

it.each([
  'terraform_data.db[0]',
  'terraform_data.dns',
  'module.cdn',
  'module.site["a.b"].terraform_data.vm',
  'module.vpc.aws_subnet.any',
  'data.http.any',
])('accepts the target %s [T14.9]', (target) => expect(check(target)).resolves.toBeUndefined());

it.each(['module.standby', 'terraform_data.vm', 'module.site.terraform_data.db'])(
  'refuses the target %s [T14.9]',
  (target) => expect(check(target)).rejects.toThrow('is not in the configuration'),
);
