// A run task that rejects plans that destroy too many resources. It requires only Node.js 20.
// Configure it with HOST, PORT, HMAC_KEY and MAX_DESTROYED.
import { createHmac, timingSafeEqual } from 'node:crypto';
import { createServer } from 'node:http';

const { HOST = '0.0.0.0', PORT = '8080', HMAC_KEY = '', MAX_DESTROYED = '0' } = process.env;
const MAX_BODY_BYTES = 1024 * 1024;

/** Verifies the signature, which covers the raw bytes of the request body. */
function isSigned(body, signature = '') {
  if (HMAC_KEY === '') return true;
  const right = Buffer.from(createHmac('sha512', HMAC_KEY).update(body).digest('hex'));
  const said = Buffer.from(signature);
  return said.length === right.length && timingSafeEqual(said, right);
}

async function readBody(request) {
  const chunks = [];
  let bytes = 0;
  for await (const chunk of request) {
    if ((bytes += chunk.length) > MAX_BODY_BYTES) throw new Error('too large');
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

/** Evaluates the plan. A pre_plan request has no plan. */
async function evaluatePlan({ plan_json_api_url: url, access_token: token }) {
  if (url === undefined) return { status: 'passed', message: 'there is no plan yet' };
  const plan = await fetch(url, { headers: { authorization: `Bearer ${token}` } });
  if (!plan.ok) throw new Error(`the plan cannot be read: ${plan.status}`);
  const { resource_changes: changes = [] } = await plan.json();
  const destroyed = changes.filter(({ change }) => change.actions.includes('delete'));
  const message = `${destroyed.length} of ${changes.length} resources will be destroyed; the limit is ${MAX_DESTROYED}`;
  return { status: destroyed.length <= Number(MAX_DESTROYED) ? 'passed' : 'failed', message };
}

/** Reports the result, with up to five attempts. A lost result blocks the run until the task times out. */
async function answer({ task_result_callback_url: url, access_token: token }, attributes) {
  const body = JSON.stringify({ data: { type: 'task-results', attributes } });
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/vnd.api+json' };
  for (let attempt = 1; attempt <= 5; attempt += 1) {
    const said = await fetch(url, { method: 'PATCH', headers, body }).catch((error) => error);
    if (said.status < 500) return;
    await new Promise((resolve) => setTimeout(resolve, attempt * 1000));
  }
}

async function handle(request, response) {
  const body = await readBody(request);
  if (!isSigned(body, request.headers['x-tfc-task-signature'])) return response.writeHead(401).end();
  const task = JSON.parse(body);
  response.writeHead(200).end();
  // This token marks a ping, which is sent when the RunTask is created or changed.
  if (task.access_token === 'test-token') return;
  await answer(task, await evaluatePlan(task).catch(({ message }) => ({ status: 'failed', message })));
}
const server = createServer((request, response) => {
  handle(request, response).catch(() => response.headersSent || response.writeHead(400).end());
});
server.listen(Number(PORT), HOST, () => process.stdout.write(`listens on ${server.address().port}\n`));
