/**
 * A notification receiver that verifies the signature of each delivery and logs one line for it.
 *
 *   SECRET=key-of-the-example PORT=8490 node examples/terraform/webhook-receiver.mjs
 */
import { createHmac, timingSafeEqual } from 'node:crypto';
import { createServer } from 'node:http';

const { SECRET = '', PORT = '8490' } = process.env;
const MAX_BYTES = 1 << 20;

async function read(request) {
  const chunks = [];
  let bytes = 0;
  for await (const chunk of request) {
    bytes += chunk.length;
    if (bytes > MAX_BYTES) throw new Error('too large');
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

/** The signature covers the raw bytes of the request body. */
function isSigned(body, header = '') {
  const right = Buffer.from(`sha256=${createHmac('sha256', SECRET).update(body).digest('hex')}`);
  const said = Buffer.from(header);
  return said.length === right.length && timingSafeEqual(said, right);
}

const server = createServer(async (request, response) => {
  try {
    const body = await read(request);
    if (!isSigned(body, request.headers['x-iac-signature'])) {
      response.writeHead(401).end();
      return;
    }
    process.stdout.write(`${String(request.headers['x-iac-event'])} ${body.toString('utf8')}\n`);
    response.writeHead(200).end();
  } catch (error) {
    response.writeHead(400).end(String(error));
  }
});
server.listen(Number(PORT), '127.0.0.1', () => process.stdout.write(`listens on ${server.address().port}\n`));
