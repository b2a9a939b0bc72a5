import { afterEach, expect, it } from 'vitest';
import { closeServers, send, serve } from './testing/requests.js';

afterEach(closeServers);

const post = async (status: number, body: string, more = {}) =>
  send({
    url: (await serve((_, response) => response.writeHead(status).end(body))).url,
    method: 'POST',
    ...more,
  });
const route53 = (code: string) =>
  `<?xml version="1.0" encoding="UTF-8"?>\n<ErrorResponse xmlns="https://route53.amazonaws.com/doc/2013-04-01/"><Error><Type>Sender</Type><Code>${code}</Code></Error></ErrorResponse>`;

it.each([
  ['Throttling', route53('Throttling'), 'retry'],
  ['PriorRequestNotComplete', route53('PriorRequestNotComplete'), 'retry'],
  ['ThrottlingException', '{"__type":"com.amazon.coral#ThrottlingException"}', 'retry'],
  ['InvalidChangeBatch', route53('InvalidChangeBatch'), 'failed'],
])("AWS's code %s is named, and retried if it means throttling [S3.6]", async (code, body, kind) => {
  expect(await post(400, body)).toMatchObject({
    kind,
    effect: 'None',
    message: expect.stringContaining(code),
  });
});

it.each([
  [200, '{"busy":true}', 'retry'],
  [409, '{"busy":true}', 'retry'],
  [200, '{"busy":false}', 'succeeded'],
  [200, '{}', 'failed'],
  [503, '<html>', 'retry'],
])('retryWhen on status %i with %s gives %s [S3.6]', async (status, body, kind) => {
  expect((await post(status, body, { retryWhen: 'response.json.busy == true' })).kind).toBe(kind);
});
