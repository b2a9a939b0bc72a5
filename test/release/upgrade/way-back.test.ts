/** Follows "Go back to the earlier release" in docs/operate/upgrading.md. */
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { packageRoot } from '../../../runtime/package-root.js';
import { openCli } from '../../compat/systems/cli.js';
import { buildLastRelease } from './builds.js';

it(
  'restores the backup from before an upgrade with the earlier release',
  { timeout: 900_000 },
  async ({ onTestFinished }) => {
    const { root } = await buildLastRelease();
    const folder = await mkdtemp(join(tmpdir(), 'way-back-'));
    const archive = join(folder, 'before-upgrade.tar');
    const before = openCli(root, join(folder, 'upgraded'));
    const upgraded = openCli(packageRoot(), before.dataDir);
    const restored = openCli(root, join(folder, 'restored'));
    onTestFinished(async () => void (await Promise.all([upgraded.run('down'), restored.run('down')])));

    await before.run('up');
    await before.applyExample('minimal/plan.yaml');
    await before.waitFor('.status.phase', 'Ready', 'drplan/hello');
    await before.run('run', 'hello', '--name', 'first', '--watch', '--yes');
    await before.run('backup', archive, '--with-secrets');
    await before.run('down');

    await upgraded.run('up');
    await upgraded.run('revert', 'first', '--watch', '--yes');
    await upgraded.run('down');

    await restored.run('up');
    await restored.run('restore', archive, '--create-namespaces', '--yes');
    // The backup does not know the revert that the newer release has made.
    expect(await restored.read('.items[*].metadata.name', 'drplanexecutions')).toBe('first');
    await restored.waitFor('.status.phase', 'Succeeded', 'drplanexecution/first');
    await restored.run('run', 'hello', '--name', 'second', '--rerun', '--watch', '--yes');
    expect(await restored.read('.data.by', 'configmap/hello')).toBe('hello');
    await restored.run('revert', 'second', '--watch', '--yes');
    expect(await restored.read('.data.by', 'configmap/hello', '--ignore-not-found')).toBe('');
  },
);
