/** vault.yaml against two servers with TLS and file storage, the second of which has a copy of the first one's data. */
import { join } from 'node:path';
import { it } from 'vitest';
import { CertificateAuthority } from '../../../../local/control-plane/certificates.js';
import { site } from '../site.js';
import {
  createSecret,
  drover,
  EMERGENCY,
  installRecipe,
  KUBECTL,
  RECIPE_NAMESPACE,
  runIn,
  startServer,
  waitIn,
  whileDown,
} from './recipe.js';

const SERVERS = ['vault-a', 'vault-b'];
const CONFIG = {
  disable_mlock: true,
  storage: { file: { path: '/tmp/data' } },
  listener: { tcp: { address: '0.0.0.0:8200', tls_cert_file: '/tmp/tls.pem', tls_key_file: '/tmp/tls.pem' } },
};
const POLICY = {
  path: { 'secret/shop': { capabilities: ['read'] }, 'sys/seal': { capabilities: ['update', 'sudo'] } },
};
const STATE = 'vault status > /dev/null && echo unsealed || { [ $? = 2 ] && echo sealed; }';
const STORED = 'the-stored-value';

async function startVaults(): Promise<void> {
  const ca = await CertificateAuthority.open(join(site.node.folder, 'vault-pki'), 'ca');
  const hosts = ['127.0.0.1', `vault-b.${RECIPE_NAMESPACE}.svc`];
  const { cert, key } = await ca.issue({ name: 'vault', commonName: 'vault', usage: ['server'], hosts });
  await createSecret('vault-ca', { 'ca.crt': ca.certificate });
  const server = {
    script: 'echo "$TLS" > tls.pem; echo "$CONFIG" > config.json; exec vault server -config config.json',
    ports: [8200],
    env: { TLS: `${cert}\n${key}`, CONFIG: JSON.stringify(CONFIG), VAULT_CACERT_BYTES: ca.certificate },
  };
  await Promise.all(SERVERS.map((name) => startServer(name, server)));
}

async function initialize(): Promise<{ root: string; secrets: string[] }> {
  const init = JSON.parse(await runIn('vault-a', 'vault operator init -format=json')) as {
    unseal_keys_hex: string[];
    root_token: string;
  };
  const keys = init.unseal_keys_hex.slice(0, 3);
  const secretId = await runIn(
    'vault-a',
    `export VAULT_TOKEN=${init.root_token}
    { for key in ${keys.join(' ')}; do vault operator unseal $key; done
      vault secrets enable -path secret kv
      vault write secret/shop value=${STORED}
      echo '${JSON.stringify(POLICY)}' | vault policy write dr -
      vault auth enable approle
      vault write auth/approle/role/dr role_id=dr token_policies=dr token_ttl=10m
    } >&2
    vault write -f -field secret_id auth/approle/role/dr/secret-id`,
  );
  await site.admin.shell(`${KUBECTL} exec vault-a-0 -- tar c data | ${KUBECTL} exec -i vault-b-0 -- tar x`);
  await createSecret('vault', { unsealKeys: keys.join('\n'), secretId });
  return { root: init.root_token, secrets: [...keys, secretId] };
}

export function testVault(): void {
  it('vault unseals the standby, checks its data with a new token, and reverts', async ({ expect }) => {
    await Promise.all([startVaults(), installRecipe('vault')]);
    const { root, secrets } = await initialize();
    const readStates = () => Promise.all(SERVERS.map((name) => runIn(name, STATE)));
    const readData = () => runIn('vault-b', `VAULT_TOKEN=${root} vault read -field value secret/shop`);
    async function revert(name: string): Promise<void> {
      expect(await drover(`revert ${name}`)).toMatchObject({ isFullyReverted: true });
      expect(await readStates()).toEqual(['unsealed', 'sealed']);
    }

    const refused = await drover('run vault -p checkPath=/v1/secret/missing', 'Failed');
    expect(refused.failure).toMatch(/^has-data/);
    expect(await runIn('vault-a', STATE)).toBe('unsealed');
    await revert(refused.name);

    // Retries of the refused login would lock the role, and so block the second revert too.
    const setSecretId = (id = '') =>
      site.admin.shell(`${KUBECTL} patch secret vault -p '{"stringData":{"secretId":"${id}"}}'`);
    await setSecretId('wrong');
    const locked = await drover('run vault', 'Failed');
    expect((await drover(`revert ${locked.name}`, 'Failed')).failure).toMatch(/^unseal/);
    await setSecretId(secrets.at(-1));
    await revert(locked.name);

    const planned = await drover('run vault');
    expect([await readStates(), await readData()]).toEqual([['sealed', 'unsealed'], STORED]);
    await revert(planned.name);

    const emergency = await whileDown('vault-a', () => drover(`run vault ${EMERGENCY}`));
    expect([emergency.skipped, await readData()]).toEqual([['seal-primary'], STORED]);
    await waitIn('vault-a', STATE, 'sealed');
    await revert(emergency.name);

    const visible = await site.admin.shell(`${KUBECTL} get drpx,events -o json`);
    expect([...secrets, STORED, 'hvs.'].filter((secret) => visible.includes(secret))).toEqual([]);
  });
}
