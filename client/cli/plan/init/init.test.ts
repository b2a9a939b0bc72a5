/** What `init` derives without a cluster. The tests in test/round-trip run the command. */
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { classifySite } from '../../../../activities/plan/actions/workloads/site.js';
import { readGeneratedFiles } from '../../testing/generated-files.js';
import { convertGeneratedPlans } from './convert.js';
import { buildDataEntries, findDataHolders } from './data.js';
import { extendObject, listObjectsOf, readDirectory, removeObject, writeDirectory } from './directory.js';
import { nameSites, renameSites } from './sites.js';
import { describeReplacedEdits } from './summary.js';

let dir: string;
beforeEach(async () => {
  dir = await mkdtemp(join(tmpdir(), 'drover-init-'));
});
afterEach(() => rm(dir, { recursive: true }));

describe('the names of sites [O12.15]', () => {
  const eks = (region: string, name: string, account = '1') =>
    `arn:aws:eks:${region}:${account}:cluster/${name}`;
  it.each([
    [eks('eu-west-1', 'Prod.East'), 'gke_project_zone_west', 'prod-east west'],
    [eks('eu-west-1', 'prod'), eks('us-east-2', 'prod'), 'prod-eu-west-1 prod-us-east-2'],
    [eks('eu-west-1', 'prod', '11'), eks('eu-west-1', 'prod', '22'), 'prod-11 prod-22'],
    ['me@blue.eu-west-1.eksctl.io', 'me@example.com@green.us-east-2.eksctl.io', 'blue green'],
    ['gke_shop_europe-west1_prod', 'gke_shop_us-east1_prod', 'prod-europe-west1 prod-us-east1'],
    ['kubernetes-admin@east', 'kind-west', 'east kind-west'],
    ['east/admin', 'west/admin', 'primary standby'],
  ])('come from the contexts %s and %s', (primary, standby, names) => {
    expect(nameSites({ context: primary, server: '' }, { context: standby, server: '' }).join(' ')).toBe(
      names,
    );
  });

  it.each([
    ['prod-east.example.com', 'prod-west.example.com', 'prod-east prod-west'],
    ['ocp.fra.example.com', 'ocp.ams.example.com', 'ocp-fra ocp-ams'],
  ])('come from the OpenShift clusters %s and %s, for any signed-in user', (primary, standby, names) => {
    const login = (host: string, user: string) => ({
      context: `default/api-${host.replaceAll('.', '-')}:6443/${user}`,
      server: `https://api.${host}:6443`,
    });
    expect(nameSites(login(primary, 'kube:admin'), login(standby, 'alice')).join(' ')).toBe(names);
  });

  it.each([
    [['primary', 'standby'], 'primary standby'],
    [['west', 'east'], 'east west'],
  ])('stay %j if the directory has them', (stored, names) => {
    const sites = renameSites([{ name: 'east' }, { name: 'west' }], stored);
    expect(sites.map(({ name }) => name).join(' ')).toBe(names);
  });
});

describe('data entries [O12.15]', () => {
  const object = (kind: string, name: string, image: string, owner?: string, volumes = []) => {
    const pod = { containers: [{ image }], volumes };
    const ownerReferences = owner && [
      { apiVersion: 'example.com/v1', kind: owner, name: 'owner', uid: owner },
    ];
    return {
      apiVersion: kind === 'Pod' ? 'v1' : 'apps/v1',
      kind,
      metadata: { namespace: 'shop', name, uid: name, ownerReferences },
      spec: kind === 'Pod' ? pod : { template: { spec: pod } },
    };
  };
  const claims = [{ persistentVolumeClaim: { claimName: 'data' } }];
  it.each([
    [object('StatefulSet', 'own', 'own:1'), 'shop/StatefulSet/own'],
    [object('Deployment', 'db', 'registry.example/bitnami/mariadb:11'), 'shop/Deployment/db'],
    [object('StatefulSet', 'bus', 'own:1', 'Kafka'), 'shop/Kafka/owner'],
    [object('Pod', 'db-1', 'own:1', 'Cluster', claims), 'shop/Cluster/owner'],
    [object('Pod', 'runner', 'own:1', 'RunnerSet'), undefined],
    [object('Pod', 'backup', 'postgres:17', 'Job', claims), undefined],
    [object('Deployment', 'metrics', 'redis-exporter:1'), undefined],
    [object('Deployment', 'web', 'web:1', undefined, claims), undefined],
  ])('are found for object %#', (one, subject) => {
    const listing = { objects: [one], workloads: [], unlisted: [], missingNamespaces: [] };
    const site = classifySite(listing, { namespaces: ['shop'], exclude: [], covered: [] });
    expect(findDataHolders(site)[0]?.subject).toBe(subject);
  });

  it('have distinct names, and are merged if they are too many', () => {
    const entries = buildDataEntries(
      ['StatefulSet/db', 'PersistentVolumeClaim/db', 'Cluster/a.b'],
      new Set(),
    );
    expect(entries.map(({ name }) => name)).toEqual(['db', 'db-2', 'a-b']);
    const many = Array.from({ length: 300 }, (_, index) => `PersistentVolumeClaim/c${index}`);
    expect(buildDataEntries(many, new Set()).map(({ covers }) => covers.length)).toEqual([256, 44]);
  });
});

it('adds to one document, and leaves the rest of a file as it is [O12.15]', async () => {
  const other = 'kind:   Other\r\nmetadata: {   name: x }\r\n';
  await writeFile(
    join(dir, 'a.yaml'),
    `${other}---\r\n# why\r\nkind: Mine\r\nmetadata: {name: y2}\r\nlist: [a] # first\r\n`,
  );
  await writeFile(join(dir, 'chart.yaml'), 'a: {{ .Values.a }}: [');
  const directory = await readDirectory(dir);
  const [mine] = listObjectsOf(directory, 'Mine');
  extendObject(directory, mine, { ...mine, list: ['a', 'no'] });
  await writeDirectory(directory);
  expect((await readFile(join(dir, 'a.yaml'), 'utf8')).replaceAll('"', "'")).toBe(
    `${other}---\r\n# why\r\nkind: Mine\r\nmetadata: {name: y2}\r\nlist: [a, 'no'] # first\r\n`,
  );
});

describe('the plans of release 0.4.0 [O12.18]', () => {
  type Edit = [file: string, from: string | RegExp, to: string];
  const [WORKFLOWS, MANUAL, PLANS] = ['10-workflows.yaml', '20-data-and-traffic.yaml', '30-plans.yaml'];
  const inPlans = (line: string): Edit => [PLANS, /^ {2}stages:/gm, `  ${line}\n$&`];
  const beforeStage = (stage: string, flags = 'gm'): Edit => [
    PLANS,
    new RegExp(`^ {4}- \\{ name: ${stage},`, flags),
    '    - { name: mine, workflows: [{ workflowRef: { name: mine } }] }\n$&',
  ];
  async function convert(...edits: Edit[]) {
    const files = readGeneratedFiles();
    for (const [file, from, to] of edits) {
      const edited = files.get(file).replace(from, to);
      expect(edited).not.toBe(files.get(file));
      files.set(file, edited);
    }
    for (const [name, text] of files) await writeFile(join(dir, name), text);
    const directory = await readDirectory(dir);
    return { directory, files, ...convertGeneratedPlans(directory, 'shop') };
  }

  it('are replaced as a whole, with a copy, if nothing was edited', async () => {
    const { directory, files, application, steps, replaced, obstacles } = await convert();
    expect([obstacles, steps]).toEqual([
      [],
      { data: [{ name: 'shop-data' }], traffic: [{ name: 'shop-traffic' }] },
    ]);
    expect(application.spec).toMatchObject({ sites: ['site-a', 'site-b'], approvers: { users: ['alice'] } });
    for (const object of replaced) removeObject(directory, object);
    expect(describeReplacedEdits(await writeDirectory(directory))).toEqual([]);
    expect(await readdir(dir)).toEqual([
      '00-access.yaml',
      ...[WORKFLOWS, MANUAL, PLANS].map((name) => `${name}.old`),
    ]);
    expect(await readFile(join(dir, `${PLANS}.old`), 'utf8')).toBe(files.get(PLANS));
  });

  it("keep the user's stages, parameters, settings, exclusions and edited Approvals", async () => {
    const { application, steps, obstacles } = await convert(
      beforeStage('start'),
      inPlans('objectives: { rto: 10m }'),
      [PLANS, /globalParams: \[/g, '$& { name: zone, value: z1 },'],
      [PLANS, /^( +)protects:\n/gm, '$&$1  exclude: [Deployment/web, Deployment/monitor]\n'],
      [MANUAL, 'Switch the traffic', 'Call the network team. Switch the traffic'],
    );
    expect(obstacles).toEqual([]);
    expect(application.spec).toMatchObject({ objectives: { rto: '10m' }, exclude: ['Deployment/monitor'] });
    expect(steps).toMatchObject({
      data: [
        { name: 'shop-data' },
        { workflowRef: { name: 'mine' }, params: [{ name: 'zone', value: 'z1' }] },
      ],
      traffic: [{ workflowRef: { name: 'shop-traffic' }, params: undefined }],
    });
  });

  it('name an edit of a generated step', async () => {
    const { directory, replaced, obstacles } = await convert([WORKFLOWS, 'timeout: 10m', 'timeout: 30m']);
    expect(obstacles).toEqual([]);
    for (const object of replaced) removeObject(directory, object);
    expect(describeReplacedEdits(await writeDirectory(directory))).toEqual([
      expect.stringContaining(`${WORKFLOWS}.old`),
    ]);
  });

  it.each<[Edit, string]>([
    [
      [WORKFLOWS, '  actions:\n', '$&    - { name: drain, type: Wait, wait: { duration: 1s } }\n'],
      'your action "drain"',
    ],
    [beforeStage('stop'), 'runs workflow "mine" before the stop'],
    [beforeStage('start', 'm'), 'different steps'],
    [inPlans('onFailure: Rollback'), 'has spec.onFailure'],
    [[PLANS, '- { name: data,', '- { name: data, when: "true",'], '.when'],
  ])('are not converted if that would lose edit %#', async (edit, obstacle) => {
    expect((await convert(edit)).obstacles).toContainEqual(expect.stringContaining(obstacle));
  });
});
