/** Debian's nginx in front of several consoles. It terminates TLS and has no session affinity, like an ingress controller. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdtemp, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CertificateAuthority } from '../../../local/control-plane/certificates.js';
import { ensureDebianTool } from '../../support/debian-packages.js';
import { pollFor } from '../../support/poll.js';

export interface NginxOptions {
  /** Directives of the server block. */
  settings?: string;
  isHttp2?: boolean;
}

export async function startNginx(
  port: number,
  upstreams: number[],
  { settings = '', isHttp2 }: NginxOptions,
) {
  await ensureDebianTool('nginx');
  const folder = await mkdtemp(join(tmpdir(), 'nginx-'));
  const authority = await CertificateAuthority.open(folder, 'ca');
  const { cert, key } = await authority.issue({
    name: 'nginx',
    commonName: 'nginx',
    hosts: ['127.0.0.1'],
    usage: ['server'],
  });
  await writeFile(join(folder, 'tls.pem'), `${cert}\n${key}`);
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
    (name) => `${name}_temp_path ${folder};`,
  );
  await writeFile(
    join(folder, 'nginx.conf'),
    `daemon off; master_process off; pid nginx.pid; error_log stderr; events {}
    http {
      access_log off; ${temporary.join(' ')}
      upstream consoles { ${upstreams.map((each) => `server 127.0.0.1:${each};`).join(' ')} }
      server {
        listen 127.0.0.1:${port} ssl ${isHttp2 ? 'http2' : ''};
        ssl_certificate tls.pem; ssl_certificate_key tls.pem;
        ${settings}
        location / { proxy_pass http://consoles; proxy_http_version 1.1; proxy_set_header Host $http_host; }
      }
    }`,
  );
  const child = spawn('nginx', ['-p', folder, '-c', 'nginx.conf', '-e', 'stderr'], {
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  const exited = once(child, 'close');
  let log = '';
  child.stderr.on('data', (chunk) => (log += String(chunk)));
  // nginx writes the file after it has bound its port.
  await pollFor('nginx to listen', () => child.exitCode !== null || existsSync(join(folder, 'nginx.pid')));
  if (child.exitCode !== null) throw new Error(`nginx did not start: ${log}`);
  return {
    log: () => log,
    async close() {
      child.kill();
      await exited;
    },
  };
}
