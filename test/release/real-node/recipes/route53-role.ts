/** route53-role.yaml against moto, which verifies neither the token nor the signatures. */
import { it } from 'vitest';
import { API_VERSION } from '../../../../api/core/group.js';
import { site } from '../site.js';
import { drover, EMERGENCY, installRecipe, RECIPE_NAMESPACE, runIn, startServer } from './recipe.js';

const MOTO = `http://moto.${RECIPE_NAMESPACE}.svc:5000`;
const [BEFORE, AFTER] = ['203.0.113.10', '203.0.113.20'];

/** The zone is in the role's account, which is not moto's default, so only the role's credentials find it. */
const withRoute53 = (code: string): Promise<string> =>
  runIn(
    'moto',
    `python3 <<'PYTHON'
import boto3
def connect(service, key, secret):
    return boto3.client(service, 'us-east-1', endpoint_url='http://127.0.0.1:5000', aws_access_key_id=key, aws_secret_access_key=secret)
role = connect('sts', 'test', 'test').assume_role(RoleArn='arn:aws:iam::111122223333:role/test', RoleSessionName='test')['Credentials']
route53 = connect('route53', role['AccessKeyId'], role['SecretAccessKey'])
${code}
PYTHON`,
  );

const CREATE_ZONE = `
zone = route53.create_hosted_zone(Name='example.com.', CallerReference='test')['HostedZone']['Id'].split('/')[-1]
record = {'Name': 'shop.example.com.', 'Type': 'A', 'TTL': 2, 'ResourceRecords': [{'Value': '${BEFORE}'}]}
route53.change_resource_record_sets(HostedZoneId=zone, ChangeBatch={'Changes': [{'Action': 'CREATE', 'ResourceRecordSet': record}]})
print(zone)`;

const readRecord = (zone: string): Promise<string> =>
  withRoute53(`
for record in route53.list_resource_record_sets(HostedZoneId='${zone}')['ResourceRecordSets']:
    if record['Type'] == 'A': print(record['ResourceRecords'][0]['Value'])`);

export function testRoute53Role(): void {
  it('route53-role switches a record and reverts, without a stored key', async ({ expect }) => {
    const namespaces = [RECIPE_NAMESPACE];
    const hosts = [`*.${RECIPE_NAMESPACE}.svc`, '*.amazonaws.com'];
    const audiences = [
      { name: 'sts.amazonaws.com', tokenUrls: [MOTO, 'https://sts.us-west-2.amazonaws.com'] },
    ];
    await site.admin.kube.create({
      apiVersion: API_VERSION,
      kind: 'DRPolicy',
      metadata: { name: 'recipes' },
      spec: { namespaces, audiences, hosts, exec: namespaces, services: namespaces },
    });
    await startServer('moto', {
      script: 'exec python3 -m moto.server -H 0.0.0.0',
      ports: [5000],
      env: { AWS_EC2_METADATA_DISABLED: 'true' },
    });
    await installRecipe('route53-role');
    const zone = await withRoute53(CREATE_ZONE);
    const run = `run route53-role -p api=${MOTO} -p sts=${MOTO} -p zone=${zone}`;

    const refused = await drover(`${run} -p role=arn:aws:iam::444455556666:role/other`, 'Failed');
    expect(refused.failure).toMatch(/^before.*404/);
    for (const mode of ['', EMERGENCY]) {
      const { name, skipped } = await drover(`${run} ${mode}`);
      expect([await readRecord(zone), skipped]).toEqual([AFTER, mode === '' ? [] : ['caches-expired']]);
      expect(await drover(`revert ${name}`)).toMatchObject({ isFullyReverted: true });
      expect(await readRecord(zone)).toBe(BEFORE);
    }
  });
}
