import {
  chmod,
  mkdir,
  mkdtemp,
  readFile,
  readdir,
  readlink,
  realpath,
  rm,
  symlink,
  writeFile,
} from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect, it, onTestFinished } from 'vitest';
import { PLAN_DIRECTORY_RULES } from '../../../api/terraform/source/archive.js';
import { unpackArchive } from '../../../shared/terraform/operation/archive-files.js';
import { digestPlanDirectory, packPlanDirectory } from './plan-directory.js';

const KEPT = ['env/.terraform/modules/m/main.tf', 'env/fn.zip', 'other/terraform.tfstate'];
const OMITTED = ['env/.terraform/providers/p', 'env/.terraform/modules/m/.git/HEAD', 'env/terraform.tfstate'];

it('restores files, modes, links and empty folders, but not providers or the state [T8.1]', async () => {
  const root = await realpath(await mkdtemp(join(tmpdir(), 'drover-plan-directory-')));
  onTestFinished(() => rm(root, { recursive: true }));
  const at = (name: string) => ({ work: join(root, name), folder: join(root, name, 'env') });
  const [planned, restored] = [at('planned'), at('restored')];
  for (const path of [...KEPT, ...OMITTED]) {
    await mkdir(dirname(join(planned.work, path)), { recursive: true });
    await writeFile(join(planned.work, path), path, { mode: 0o640 });
  }
  await mkdir(join(planned.folder, 'empty'));
  await symlink(join(root, 'outside'), join(planned.folder, 'python'));

  const digest = await packPlanDirectory(planned, join(root, 'packed'));
  await writeFile(join(root, 'tar'), gunzipSync(await readFile(join(root, 'packed'))));
  await mkdir(restored.work);
  expect(await unpackArchive(join(root, 'tar'), restored.work, PLAN_DIRECTORY_RULES)).toEqual({
    leftOut: [],
  });

  const found = await readdir(restored.work, { recursive: true });
  expect([...KEPT, ...OMITTED, 'env/empty'].filter((path) => found.includes(path))).toEqual([
    ...KEPT,
    'env/empty',
  ]);
  expect(await readlink(join(restored.folder, 'python'))).toBe(join(root, 'outside'));
  expect(await digestPlanDirectory(restored)).toBe(digest);
  await chmod(join(restored.folder, 'fn.zip'), 0o644);
  expect(await digestPlanDirectory(restored)).not.toBe(digest);
});
