import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { rolldown } from 'rolldown';
import { expect, it, onTestFinished } from 'vitest';
import { createCertificateAuthority, issueCertificate, validFor } from '../../../runtime/keys/x509.js';

/** Starts a store that has a CA of its own. */
async function startStore(name: string): Promise<{ ca: string; endpoint: string }> {
  const validity = validFor(new Date(), 3_600_000);
  const ca = await createCertificateAuthority(name, validity);
  const pair = await issueCertificate(ca, {
    commonName: 's3',
    hosts: ['127.0.0.1'],
    usage: ['server'],
    validity,
  });
  const server = createServer(pair, (_, response) => response.end('<ListBucketResult/>')).listen(
    0,
    '127.0.0.1',
  );
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  return { ca: ca.cert, endpoint: `https://127.0.0.1:${(server.address() as AddressInfo).port}` };
}

const LIST_STORES = `
  const [module, caCertificates, ...endpoints] = process.argv.slice(1);
  for (const s3CompatibleEndpoint of endpoints) {
    const profile = { s3CompatibleEndpoint, s3Bucket: 'b', s3Region: '', caCertificates };
    const store = await require(module).openS3(profile, { accessKeyId: 'a', secretAccessKey: 's' });
    console.log(JSON.stringify(await store.list(new AbortController().signal)));
  }`;

// A process reads its default CAs when it starts, so the client runs in a new one.
it(
  "trusts a profile's CA as well as the default CAs, and no other [P18.10]",
  { timeout: 120_000 },
  async () => {
    const folder = await mkdtemp(join(tmpdir(), 'drover-s3-'));
    onTestFinished(() => rm(folder, { recursive: true }));
    const [own, system, unknown] = await Promise.all([
      startStore('own'),
      startStore('system'),
      startStore('unknown'),
    ]);
    const [file, caFile] = [join(folder, 's3.cjs'), join(folder, 'ca.pem')];
    await writeFile(caFile, system.ca);
    const bundle = await rolldown({ input: 'activities/placement/stores/s3.ts', platform: 'node' });
    await bundle.write({ file, format: 'cjs', codeSplitting: false });
    const { stdout } = await promisify(execFile)(
      process.execPath,
      [
        '-e',
        `(async () => {${LIST_STORES}})()`,
        file,
        btoa(own.ca),
        own.endpoint,
        system.endpoint,
        unknown.endpoint,
      ],
      { env: { NODE_EXTRA_CA_CERTS: caFile } },
    );
    expect(
      stdout
        .trim()
        .split('\n')
        .map((line): unknown => JSON.parse(line)),
    ).toEqual([{ ok: true }, { ok: true }, { ok: false, message: expect.stringContaining('certificate') }]);
  },
);
