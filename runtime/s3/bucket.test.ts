import { once } from 'node:events';
import { createServer } from 'node:http';
import { expect, it, onTestFinished } from 'vitest';
import { openS3Bucket } from './bucket.js';

/** @param listed undefined if lists are denied too */
async function readFromDenyingStore(listed: string | undefined) {
  const server = createServer(({ url }, response) => {
    if (listed !== undefined && url.includes('prefix=own%2Fbeat'))
      response.end(`<ListBucketResult>${listed}</ListBucketResult>`);
    else response.writeHead(403).end('<Error><Code>AccessDenied</Code></Error>');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const endpoint = `http://127.0.0.1:${server.address().port}`;
  const bucket = await openS3Bucket(
    { endpoint, name: 'dr', region: '' },
    { accessKeyId: 'a', secretAccessKey: 'b' },
  );
  onTestFinished(() => {
    bucket.close();
    server.close();
  });
  return bucket.get('own/beat', new AbortController().signal);
}

const entry = (key: string) => `<Contents><Key>${key}</Key></Contents>`;

it.each(['', entry('own/beat2')])('takes a denied key for missing if the list is "%s"', async (listed) => {
  expect(await readFromDenyingStore(listed)).toBeUndefined();
});

it.each([entry('own/beat'), '<IsTruncated>true</IsTruncated>', undefined])(
  'reports the denial if the list is %s',
  async (listed) => {
    await expect(readFromDenyingStore(listed)).rejects.toMatchObject({ name: 'AccessDenied' });
  },
);
