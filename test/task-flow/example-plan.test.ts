/** The shipped DR plans that switch an OceanBase tenant over, and that restore one. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { droverIn } from '../support/drover-in.js';

async function startExample() {
  const dataDir = await mkdtemp(join(tmpdir(), 'drover-example-'));
  const cli = (line: string) => droverIn(dataDir, ...line.split(' '));
  onTestFinished(() => cli('down').then(() => rm(dataDir, { recursive: true })), 120_000);
  const succeed = async (line: string) => {
    const { code, out, err } = await cli(line);
    expect(code, `${line}: ${out}${err}`).toBe(0);
    return out;
  };
  await succeed('up --ephemeral --with oceanbase');
  await succeed('kubectl apply -f examples/oceanbase');
  await succeed('flow watch obcluster/east');
  await succeed('flow watch obtenant/shop-west');
  return { cli, succeed };
}

it('a revert switches back only what its run has switched', { timeout: 600_000 }, async () => {
  const { cli, succeed } = await startExample();
  const readState = () =>
    succeed(
      'kubectl get obtenant/shop-west configmap/shop-database -o jsonpath={..status.tenantRole}{..data.writeTo}',
    );
  await succeed('run move-database --name moved --watch --yes');
  expect(await readState()).toBe('PRIMARYshop-west');

  expect(await cli('run move-database --rerun --name mistaken --watch --yes')).toMatchObject({ code: 1 });
  await cli('revert mistaken --watch --yes');
  expect(await readState()).toBe('PRIMARYshop-west');
  await succeed('revert moved --watch --yes');
  expect(await readState()).toBe('STANDBYshop-east');
});

it('[F7.6] the revert of a restore drops its tenant only with consent', { timeout: 600_000 }, async () => {
  const { cli, succeed } = await startExample();
  const countDrops = async () => (await succeed('sim oceanbase log')).match(/drop tenant/g)?.length ?? 0;
  await succeed('kubectl apply -f examples/oceanbase/backup');
  await succeed('flow watch obtenantbackuppolicy/shop-backups');
  await succeed('run restore-database --name restored --watch --yes');

  const { code, out, err } = await cli('revert restored --watch --yes');
  expect(out + err).toContain('drover flow protect obtenant/shop-restored');
  expect([code, await countDrops()]).toEqual([1, 0]);
  expect(await succeed('upgrade --check')).toMatch(/protected-primaries[^]*shop-restored/);
  await succeed('flow protect obtenant/shop-restored --off');
  await succeed('revert restored --watch --yes');
  expect(await countDrops()).toBe(1);
});
