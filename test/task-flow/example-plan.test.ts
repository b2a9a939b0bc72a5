/** The shipped DR plan that switches an OceanBase tenant over. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { droverIn } from '../support/drover-in.js';

it('a revert switches back only what its run has switched', { timeout: 600_000 }, async () => {
  const dataDir = await mkdtemp(join(tmpdir(), 'drover-example-'));
  const cli = (line: string) => droverIn(dataDir, ...line.split(' '));
  onTestFinished(() => cli('down').then(() => rm(dataDir, { recursive: true })), 120_000);
  const succeed = async (line: string) => {
    const { code, out, err } = await cli(line);
    expect(code, `${line}: ${out}${err}`).toBe(0);
    return out;
  };
  const readState = () =>
    succeed(
      'kubectl get obtenant/shop-west configmap/shop-database -o jsonpath={..status.tenantRole}{..data.writeTo}',
    );
  await succeed('up --ephemeral --with oceanbase');
  await succeed('kubectl apply -f examples/oceanbase');
  await succeed('flow watch obcluster/east');
  await succeed('flow watch obtenant/shop-west');
  await succeed('run move-database --name moved --watch --yes');
  expect(await readState()).toBe('PRIMARYshop-west');

  expect(await cli('run move-database --rerun --name mistaken --watch --yes')).toMatchObject({ code: 1 });
  await cli('revert mistaken --watch --yes');
  expect(await readState()).toBe('PRIMARYshop-west');
  await succeed('revert moved --watch --yes');
  expect(await readState()).toBe('STANDBYshop-east');
});
