/** camunda.yaml against a stand-in for the gateway. Camunda itself does not run. */
import { readFile } from 'node:fs/promises';
import { it } from 'vitest';
import { drover, EMERGENCY, installRecipe, runIn, startServer, whileDown } from './recipe.js';

const GATEWAY = 'camunda-zeebe-gateway';

export function testCamunda(): void {
  it('camunda removes a lost region through a Service that is not exposed', async ({ expect }) => {
    const env = { SOURCE: await readFile(new URL('zeebe-gateway.py', import.meta.url), 'utf8') };
    await startServer(GATEWAY, { script: 'exec python3 -c "$SOURCE"', ports: [8080, 9600], env });
    await installRecipe('camunda');
    expect((await drover('run camunda', 'Failed')).failure).toMatch(/^survivors/);
    await runIn(GATEWAY, 'touch lost');
    expect((await drover('run camunda -p lostRegion=0', 'Failed')).failure).toMatch(/^survivors/);
    expect((await drover('run camunda -p exporterPrefix=other', 'Failed')).failure).toMatch(
      /^exporter-exists/,
    );

    const { name } = await drover(`run camunda ${EMERGENCY}`);
    expect((await runIn(GATEWAY, 'cat changes')).split('\n')).toEqual([
      '/actuator/cluster/brokers?force=true 0 2 4 6',
      '/actuator/exporters/elasticsearchregion1/disable',
    ]);

    expect((await drover(`revert ${name}`, 'Failed')).failure).toContain('ENABLED');
    // A new process has both regions again, as after a failback.
    await whileDown(GATEWAY, () => runIn(GATEWAY, 'rm lost'));
    expect(await drover(`revert ${name}`)).toMatchObject({ isFullyReverted: true });
  });
}
