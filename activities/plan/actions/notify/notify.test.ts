import { createHmac } from 'node:crypto';
import { createServer } from 'node:http';
import { createServer as createTcpServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { pino } from 'pino';
import { afterEach, describe, expect, it } from 'vitest';
import { policyFor } from '../../../../api/plan/policy.js';
import type { NotifyAction } from '../../../../api/plan/types.js';
import type { KubeClient } from '../../../../kube/client.js';
import { createSelfSignedCertificate } from '../../../core/testing/self-signed.js';
import { createEgressPolicy } from '../../../core/egress.js';
import type { EgressOptions } from '../../../core/egress-rules.js';
import type { Attempt, AttemptResult } from '../../attempt/handler.js';
import { chooseGreetingName } from '../../../core/messaging/mail.js';
import { createNotifyHandler } from './notify.js';
import { signLark } from '../../../core/messaging/lark.js';
import { NO_PRIOR_STORE } from '../../objects/prior-store.js';
import { startSmtpServer } from '../../../core/testing/smtp-server.js';

const open: { close(): unknown }[] = [];
afterEach(() => {
  for (const server of open.splice(0)) server.close();
});

interface RecordedRequest {
  path: string;
  headers: Record<string, unknown>;
  body: Record<string, unknown>;
}

/** Starts an HTTP server that records its requests and returns the given response. */
async function startReceiver(
  answer: { status?: number; body?: string } = {},
): Promise<{ url: string; seen: RecordedRequest[] }> {
  const seen: RecordedRequest[] = [];
  const server = createServer((request, response) => {
    let text = '';
    request.on('data', (chunk: Buffer) => (text += chunk.toString()));
    request.on('end', () => {
      seen.push({
        path: request.url ?? '',
        headers: request.headers,
        body: JSON.parse(text) as Record<string, unknown>,
      });
      response.writeHead(answer.status ?? 200).end(answer.body ?? 'ok');
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  open.push(server);
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, seen };
}

interface Options {
  secrets?: Record<string, Record<string, string>>;
  params?: Record<string, string>;
  egress?: EgressOptions;
  signal?: AbortSignal;
}

function notify(block: NotifyAction, options: Options = {}): Promise<AttemptResult> {
  const kube = {
    get: ({ name, namespace }: { name: string; namespace: string }) => {
      const data = namespace === 'plans' ? options.secrets?.[name] : undefined;
      if (data === undefined) return Promise.resolve(undefined);
      const encoded = Object.entries(data).map(([key, value]) => [
        key,
        Buffer.from(value).toString('base64'),
      ]);
      return Promise.resolve({ metadata: { name }, data: Object.fromEntries(encoded) as unknown });
    },
  } as unknown as KubeClient;
  const attempt: Attempt = {
    task: {
      name: 'tell',
      run: {
        cluster: 'c1',
        namespace: 'shop',
        name: 'run-1',
        operation: 'Execute',
        runMode: 'Drill',
        plan: { namespace: 'plans', name: 'failover' },
      },
    } as Attempt['task'],
    action: { name: 'tell', type: 'Notify', notify: block },
    scope: {
      params: options.params ?? {},
      planName: 'failover',
      executionName: 'run-1',
      operation: 'Execute',
      outputs: {},
    },
    manager: 'drover',
    key: 'uid/0/0/0/forward/0',
    round: 0,
    signal: options.signal ?? new AbortController().signal,
    deadline: Date.now() + 60_000,
    kube,
    identity: 'the test',
    management: kube,
    priors: NO_PRIOR_STORE,
    isRepeated: false,
    policy: policyFor('p', []),
    log: pino({ level: 'silent' }),
    beforeEffect: () => undefined,
    reportProgress: () => undefined,
    remember: () => undefined,
    remembered: undefined,
  };
  return createNotifyHandler(createEgressPolicy(options.egress ?? { allowLoopback: true })).run(attempt);
}

describe('chat and paging services [S3.56]', () => {
  const secrets = { s: { key: 'canary-secret' } };
  const ref = { name: 's', key: 'key' };
  const send = async (type: NotifyAction['type'], body: string, more: Partial<NotifyAction> = {}) => {
    const { url, seen } = await startReceiver({ body });
    const block = { type, url: `${url}/send?key=canary-token`, template: 'to {{ .params.site }}', ...more };
    return { result: await notify(block, { secrets, params: { site: '<@all> **b**' } }), request: seen[0]! };
  };
  const pagerDuty = { routingKeySecretRef: ref };
  const teamsError = (status: number) =>
    `Webhook message delivery failed with error: Microsoft Teams endpoint returned HTTP error ${status}`;

  it.each<[NotifyAction['type'], string, string]>([
    ['WeCom', '{"errcode":0,"errmsg":"ok"}', 'succeeded'],
    ['WeCom', '{"errcode":93000,"errmsg":"invalid webhook url canary-token"}', 'failed'],
    ['WeCom', '{"errcode":45009,"errmsg":"api freq out of limit"}', 'retry'],
    ['DingTalk', '{"errcode":0,"errmsg":"ok"}', 'succeeded'],
    ['DingTalk', '{"errcode":310000,"errmsg":"sign not match"}', 'failed'],
    ['DingTalk', '{"errcode":660026}', 'retry'],
    ['DingTalk', '{"errcode":130101,"errmsg":"send too fast"}', 'retry'],
    ['DingTalk', '<html>a login page</html>', 'failed'],
    ['Teams', '', 'succeeded'],
    ['Teams', '1', 'succeeded'],
    ['Teams', teamsError(413), 'failed'],
    ['Teams', teamsError(429), 'retry'],
    ['PagerDuty', '{"status":"success"}', 'succeeded'],
    ['PagerDuty', '{"status":"invalid event","errors":["canary-secret"]}', 'failed'],
  ])('%s: HTTP 200 with %j is %s', async (type, body, kind) => {
    const { result } = await send(type, body, type === 'PagerDuty' ? { pagerDuty } : {});
    expect(result).toMatchObject({ kind, ...(kind !== 'succeeded' && { reason: `${type}Refused` }) });
    expect(JSON.stringify(result)).not.toContain(type === 'PagerDuty' ? 'canary-secret' : 'canary-token');
  });

  it('WeCom: a substituted value cannot mention users', async () => {
    const { request } = await send('WeCom', '{"errcode":0}');
    expect(request.body).toEqual({ msgtype: 'text', text: { content: 'to ‹@all› **b**' } });
  });

  it('DingTalk: adds the signature to the query', async () => {
    const { request, result } = await send('DingTalk', '{"errcode":0}', { signingSecretRef: ref });
    const { key, timestamp, sign } = Object.fromEntries(new URL(request.path, 'http://x').searchParams);
    expect(key).toBe('canary-token');
    expect(timestamp).toMatch(/^\d{13}$/);
    expect(sign).toBe(
      createHmac('sha256', 'canary-secret').update(`${timestamp}\ncanary-secret`).digest('base64'),
    );
    expect(JSON.stringify(result)).not.toContain(sign!.slice(0, 8));
  });

  it('Teams: sends an Adaptive Card whose text is not Markdown', async () => {
    const { request } = await send('Teams', '');
    const body = [{}, { type: 'RichTextBlock', inlines: [{ type: 'TextRun', text: 'to <@all> **b**' }] }];
    expect(request.body).toMatchObject({
      type: 'message',
      attachments: [{ content: { type: 'AdaptiveCard', body } }],
    });
  });

  it('PagerDuty: triggers one alert, however often the request is repeated', async () => {
    const [first, second] = await Promise.all(
      [1, 2].map(() => send('PagerDuty', '{"status":"success"}', { pagerDuty })),
    );
    expect(first!.request.body).toMatchObject({
      routing_key: 'canary-secret',
      event_action: 'trigger',
      dedup_key: second!.request.body.dedup_key,
      payload: { summary: 'Execute of failover: run-1', source: 'shop/run-1', severity: 'critical' },
    });
  });

  it.each([
    ['Lark', 20_000],
    ['DingTalk', 20_000],
    ['Teams', 28_000],
    ['WeCom', 2100],
  ] as const)('%s: shortens long Chinese text to %i bytes, and marks the cut', async (type, maxBytes) => {
    const { request } = await send(type, '', { template: '故障🙂"'.repeat(2000) });
    expect(Number(request.headers['content-length'])).toBeLessThan(maxBytes);
    expect(Number(request.headers['content-length'])).toBeGreaterThan(maxBytes * 0.6);
    expect(JSON.stringify(request.body)).toMatch(/^[^\ufffd]*…"/);
  });
});

describe('HTTP notifications', () => {
  it('Webhook: sends the run details, the text and headers from Secrets [S3.56]', async () => {
    const { url, seen } = await startReceiver();
    const result = await notify(
      {
        type: 'Webhook',
        url: `${url}/hook`,
        template: 'switching to {{ .params.site }}',
        headersFrom: [
          { name: 'Authorization', prefix: 'Bearer ', secretKeyRef: { name: 's', key: 'token' } },
        ],
      },
      { params: { site: 'b"}' }, secrets: { s: { token: 'canary-token' } } },
    );
    expect(result).toMatchObject({ kind: 'succeeded' });
    expect(result).not.toHaveProperty('outputs');
    expect(seen[0]).toMatchObject({
      path: '/hook',
      headers: { authorization: 'Bearer canary-token', 'idempotency-key': 'uid/0/0/0/forward/0' },
      body: {
        id: 'uid/0/0/0/forward/0',
        subject: 'Execute of failover: run-1',
        text: 'switching to b"}',
        action: 'tell',
        plan: 'failover',
        execution: 'run-1',
        namespace: 'shop',
        operation: 'Execute',
        runMode: 'Drill',
      },
    });
  });

  it('CloudEvents: sends one structured event', async () => {
    const { url, seen } = await startReceiver({ status: 202 });
    expect(await notify({ type: 'CloudEvents', url, subject: 'drill' })).toMatchObject({ kind: 'succeeded' });
    expect(seen[0]?.headers['content-type']).toMatch(/^application\/cloudevents\+json/);
    expect(seen[0]?.body).toMatchObject({
      specversion: '1.0',
      id: 'uid/0/0/0/forward/0',
      source: '/clusters/c1/namespaces/shop/drplanexecutions/run-1',
      type: 'com.tencent.bkbcs.dr.notification',
      subject: 'drill',
      datacontenttype: 'application/json',
      data: { plan: 'failover', text: 'Execute of failover: run-1 in namespace shop (Drill)' },
    });
  });

  it('Slack: escapes mentions in values and never reveals the URL', async () => {
    const { url, seen } = await startReceiver({
      status: 404,
      body: 'no_team for T0CANARY/B0CANARY/xyzcanary',
    });
    const result = await notify(
      {
        type: 'Slack',
        urlFrom: { secretKeyRef: { name: 's', key: 'url' } },
        template: '<https://runbook|runbook> {{ .params.note }}',
      },
      {
        params: { note: '<!channel> & all' },
        secrets: { s: { url: `${url}/services/T0CANARY/B0CANARY/xyzcanary\n` } },
      },
    );
    expect(seen[0]?.body).toEqual({ text: '<https://runbook|runbook> &lt;!channel&gt; &amp; all' });
    expect(seen[0]?.path).toBe('/services/T0CANARY/B0CANARY/xyzcanary');
    expect(result).toMatchObject({ kind: 'failed', reason: 'HTTPStatus' });
    expect(JSON.stringify(result)).not.toContain('CANARY');
    expect(JSON.stringify(result)).not.toContain('xyzcanary');
  });

  it('Lark: signs the message and succeeds only on code 0', async () => {
    // HMAC-SHA256 of the empty string with key "1599360473\ndemo", computed with openssl.
    expect(signLark('demo', new Date(1_599_360_473_000))).toEqual({
      timestamp: '1599360473',
      sign: 'l1N0gAcBjdwBvGm1xMjOF0XSyaLRpR7tuO5dHfhAYc8=',
    });
    const good = await startReceiver({ body: '{"code":0,"msg":"success"}' });
    const block: NotifyAction = {
      type: 'Lark',
      urlFrom: { secretKeyRef: { name: 's', key: 'url' } },
      signingSecretRef: { name: 's', key: 'sign' },
      template: 'to {{ .params.site }}',
    };
    const secrets = (url: string) => ({ s: { url: `${url}/hook/canary-hook`, sign: 'canary-sign' } });
    const params = { site: '<at user_id="all">' };
    expect(await notify(block, { params, secrets: secrets(good.url) })).toMatchObject({ kind: 'succeeded' });
    const [sent] = good.seen;
    expect(sent?.body).toMatchObject({ msg_type: 'text', content: { text: 'to ‹at user_id="all"›' } });
    const at = new Date(Number(sent?.body.timestamp) * 1000);
    expect(sent?.body.sign).toBe(signLark('canary-sign', at).sign);

    const bad = await startReceiver({ body: '{"code":19021,"msg":"sign match fail"}' });
    const refused = await notify(block, { params, secrets: secrets(bad.url) });
    expect(refused).toMatchObject({
      kind: 'failed',
      reason: 'LarkRefused',
      message: expect.stringContaining('sign match fail'),
    });
    expect(JSON.stringify(refused)).not.toContain('canary');
    const busy = await startReceiver({ body: '{"code":11232,"msg":"too many request"}' });
    expect(await notify(block, { params, secrets: secrets(busy.url) })).toMatchObject({ kind: 'retry' });
  });

  it('are retried when the receiver is down, and obey the egress policy', async () => {
    expect(await notify({ type: 'Webhook', url: 'http://127.0.0.1:1/' })).toMatchObject({
      kind: 'retry',
      reason: 'Unreachable',
    });
    expect(await notify({ type: 'Webhook', url: 'http://127.0.0.1:1/' }, { egress: {} })).toMatchObject({
      kind: 'failed',
      reason: 'EgressRefused',
    });
  });

  it('reject a URL that contains a password, and never reveal the password', async () => {
    const { url, seen } = await startReceiver();
    const host = new URL(url).host;
    const ref = { secretKeyRef: { name: 's', key: 'url' } };
    const inSecret = await notify(
      { type: 'Webhook', urlFrom: ref },
      { secrets: { s: { url: `http://admin:canary@${host}/` } } },
    );
    expect(inSecret).toMatchObject({ kind: 'failed', reason: 'InvalidURL' });
    expect(JSON.stringify(inSecret)).not.toContain('canary');
    const rendered = { type: 'Webhook', url: 'http://{{ .params.at }}/' } as const;
    await expect(notify(rendered, { params: { at: `admin:canary@${host}` } })).rejects.toMatchObject({
      reason: 'InvalidURL',
      message: expect.not.stringContaining('canary'),
    });
    expect(seen).toEqual([]);
  });

  it('report which Secret is missing or invalid', async () => {
    expect(
      await notify({ type: 'Slack', urlFrom: { secretKeyRef: { name: 's', key: 'url' } } }),
    ).toMatchObject({
      reason: 'SecretNotFound',
      message: 'Secret plans/s, referenced by notify.urlFrom, does not exist; create it',
    });
    const secrets = { s: { url: 'canary' } };
    expect(
      await notify({ type: 'Slack', urlFrom: { secretKeyRef: { name: 's', key: 'url' } } }, { secrets }),
    ).toMatchObject({
      reason: 'InvalidURL',
      message: 'key "url" of Secret plans/s is not a URL',
    });
  });
});

const emailTo = (
  port: number,
  more: Partial<NonNullable<NotifyAction['email']>> = {},
  rest: Partial<NotifyAction> = {},
): NotifyAction => ({
  type: 'Email',
  subject: 'Failover of {{ .params.site }}',
  template: 'Line one\n.\nto {{ .params.site }} ✓',
  email: {
    host: '127.0.0.1',
    port,
    security: 'None',
    from: 'Drover <dr@example.org>',
    to: ['ops@example.org', '{{ .params.who }}'],
    ...more,
  },
  ...rest,
});
const params = { site: 'b', who: 'boss@example.org' };

describe('email', () => {
  it('is sent as plain text, with the same Message-ID on every attempt', async () => {
    const server = await startSmtpServer();
    expect(await notify(emailTo(server.port), { params })).toMatchObject({
      kind: 'succeeded',
      message: `the email via 127.0.0.1:${server.port} was accepted for 2 recipients`,
    });
    await notify(emailTo(server.port), { params });
    const [first = '', second = ''] = server.mails;
    expect(first).toContain('Subject: Failover of b');
    expect(first).toContain('To: ops@example.org, boss@example.org');
    const id = /^Message-ID: .+$/m.exec(first)?.[0];
    expect(id).toMatch(/@drover\.invalid>/);
    expect(second).toContain(id);
  });

  it('requires StartTLS and a trusted certificate before logging in', async () => {
    const server = await startSmtpServer({ tls: await createSelfSignedCertificate() });
    const secrets = { s: { username: 'dr', password: 'canary-password' } };
    const block = emailTo(server.port, { security: 'StartTLS', credentialsSecretRef: { name: 's' } });
    const refused = await notify(block, { params, secrets });
    expect(refused).toMatchObject({ kind: 'failed', reason: 'TLSError' });
    expect(server.logins).toEqual([]);
    expect(await notify({ ...block, insecureSkipVerify: true }, { params, secrets })).toMatchObject({
      kind: 'succeeded',
    });
    expect(server.logins).toEqual(['\0dr\0canary-password']);

    const plain = await startSmtpServer();
    const stripped = emailTo(plain.port, { security: 'StartTLS', credentialsSecretRef: { name: 's' } });
    expect(await notify(stripped, { params, secrets })).toMatchObject({ kind: 'failed', reason: 'TLSError' });
    expect(plain.logins).toEqual([]);
  });

  it('fails permanently when the port does not speak TLS', async () => {
    const plain = await startSmtpServer();
    expect(await notify(emailTo(plain.port, { security: 'TLS' }), { params })).toMatchObject({
      kind: 'failed',
      reason: 'TLSError',
      message: expect.stringMatching(/does not speak TLS on this port; use security StartTLS/),
    });
  });

  it.each(['AUTH', 'STARTTLS'])('retries after a 454 reply to %s', async (command) => {
    const tls = command === 'STARTTLS' ? await createSelfSignedCertificate() : undefined;
    const { port } = await startSmtpServer({ tls, refuse: { command, answer: '454 4.7.0 try again later' } });
    const email = { security: tls ? 'StartTLS' : 'None', credentialsSecretRef: { name: 's' } } as const;
    const secrets = { s: { username: 'dr', password: 'canary-password' } };
    expect(await notify(emailTo(port, email), { params, secrets })).toMatchObject({
      kind: 'retry',
      round: 'Refused',
    });
  });

  it('greets with a fully qualified name', async () => {
    const server = await startSmtpServer();
    await notify(emailTo(server.port), { params });
    expect(server.greetings).toEqual([expect.stringMatching(/^[\w-]+(\.[\w-]+)+$/)]);
    expect(chooseGreetingName('worker-5d9c', 'Drover <dr@bücher.example>')).toBe('xn--bcher-kva.example');
    expect(chooseGreetingName('a.site.example', 'dr@example.org')).toBe('a.site.example');
  });

  it('distinguishes permanent from temporary rejections, and never reveals the password', async () => {
    const secrets = { s: { username: 'dr', password: 'canary-password' } };
    const login = await startSmtpServer({
      refuse: { command: 'AUTH', answer: '535 no such canary-password' },
    });
    const refused = await notify(emailTo(login.port, { credentialsSecretRef: { name: 's' } }), {
      params,
      secrets,
    });
    expect(refused).toMatchObject({ kind: 'failed', reason: 'LoginRefused' });
    expect(JSON.stringify(refused)).not.toContain('canary-password');
    const busy = await startSmtpServer({ refuse: { command: 'MAIL', answer: '451 try later' } });
    expect(await notify(emailTo(busy.port), { params })).toMatchObject({
      kind: 'retry',
      reason: 'MailRefused',
    });
    const never = await startSmtpServer({ refuse: { command: 'MAIL', answer: '550 no' } });
    expect(await notify(emailTo(never.port), { params })).toMatchObject({
      kind: 'failed',
      reason: 'MailRefused',
    });
    expect(await notify(emailTo(1), { params })).toMatchObject({ kind: 'retry', reason: 'Unreachable' });
  });

  it('obeys the egress policy, rejects line breaks in addresses, and stops when the attempt is aborted', async () => {
    expect(await notify(emailTo(25), { params, egress: {} })).toMatchObject({ reason: 'EgressRefused' });
    const injected = { site: 'b', who: 'a@b.c\r\nBcc: all@example.org' };
    expect(await notify(emailTo(25), { params: injected })).toMatchObject({ reason: 'InvalidAddress' });
    const silent = createTcpServer();
    await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve));
    open.push(silent);
    const { port } = silent.address() as AddressInfo;
    const began = Date.now();
    const result = await notify(emailTo(port), { params, signal: AbortSignal.timeout(300) });
    expect(result).toMatchObject({ kind: 'interrupted' });
    expect(Date.now() - began).toBeLessThan(2000);
  });
});
