/** Headless Chromium, for checking how a browser renders a page. */
import { execFile } from 'node:child_process';
import { createServer } from 'node:http';
import { mkdtemp, rm } from 'node:fs/promises';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CHROMIUM_MISSING, findChromium } from '../../scripts/chromium.js';
import { canInstallPackages, installWithoutServices } from './debian-packages.js';

const LIMIT_MS = 120_000;
/** Hosts that the browser itself contacts regardless of its flags. */
const BROWSER_HOSTS =
  /^(https?:\/\/)?(accounts|clients\d)\.google\.com[:/]|^(https?:\/\/)?update\.googleapis\.com[:/]/;

export interface Chromium {
  /** Returns the DOM after its scripts have run, and every address that the page requested. */
  open(url: string): Promise<{ dom: string; asked: string[] }>;
  /**
   * Saves a PNG screenshot of the page.
   * @param size in pixels
   * @param options.wait maximum time for the page to finish rendering, in ms
   */
  picture(
    url: string,
    file: string,
    size: { width: number; height: number },
    options?: { dark?: boolean; wait?: number },
  ): Promise<void>;
}

/** @throws Error that explains what to install, if Chromium is missing and this user cannot install it */
export async function ensureChromium(): Promise<string> {
  if (findChromium() === undefined && (await canInstallPackages()))
    await installWithoutServices(['chromium']);
  const program = findChromium();
  if (program === undefined) throw new Error(CHROMIUM_MISSING);
  return program;
}

export async function openChromium(): Promise<Chromium> {
  const program = await ensureChromium();
  return {
    async open(url) {
      const proxy = await startRecordingProxy();
      try {
        // Loopback bypasses the proxy by default. Only the host that serves the page under test should.
        const { origin, host } = new URL(url);
        const bypass = ['<-loopback>', ...(origin === 'null' ? [] : [host])].join(';');
        const args = [
          '--dump-dom',
          `--proxy-server=127.0.0.1:${proxy.port}`,
          `--proxy-bypass-list=${bypass}`,
        ];
        const dom = await run(program, [...args, url]);
        return { dom, asked: proxy.asked.filter((address) => !BROWSER_HOSTS.test(address)) };
      } finally {
        proxy.close();
      }
    },
    async picture(url, file, { width, height }, { dark = false, wait = 10_000 } = {}) {
      const args = [`--screenshot=${file}`, `--window-size=${width},${height}`, '--hide-scrollbars'];
      if (dark) args.push('--force-dark-mode', '--blink-settings=preferredColorScheme=0');
      else args.push('--blink-settings=preferredColorScheme=1');
      // Without a time budget, the screenshot is taken before the page's scripts have drawn anything.
      await run(program, [...args, `--virtual-time-budget=${wait}`, `--timeout=${wait}`, url]);
    },
  };
}

async function run(program: string, args: readonly string[]): Promise<string> {
  const profile = await mkdtemp(join(tmpdir(), 'drover-chromium-'));
  const quiet = [
    ...['--headless=new', '--no-sandbox', '--disable-gpu', '--disable-dev-shm-usage', '--no-first-run'],
    // Disable all traffic that the page does not request.
    ...['--disable-background-networking', '--disable-component-update', '--disable-sync'],
    ...['--disable-default-apps', '--disable-extensions', '--disable-domain-reliability'],
    ...[
      '--disable-features=OptimizationHints,MediaRouter,Translate',
      '--no-pings',
      `--user-data-dir=${profile}`,
    ],
  ];
  try {
    return await new Promise((resolve, reject) => {
      const options = { timeout: LIMIT_MS, maxBuffer: 64 << 20 };
      execFile(program, [...quiet, ...args], options, (error, stdout, stderr) => {
        if (error === null) resolve(stdout);
        else reject(new Error(`Chromium: ${error.message}\n${stderr.slice(-2000)}`));
      });
    });
  } finally {
    await rm(profile, { recursive: true, force: true, maxRetries: 5 });
  }
}

/** Starts a proxy that records every request and responds with 502. */
async function startRecordingProxy(): Promise<{ port: number; asked: string[]; close(): void }> {
  const asked: string[] = [];
  const server = createServer((request, response) => {
    asked.push(request.url ?? '');
    response.writeHead(502).end();
  });
  server.on('connect', (request, socket) => {
    asked.push(request.url ?? '');
    // The server no longer handles this socket's errors, and a browser that exits resets it.
    socket.on('error', () => socket.destroy());
    socket.end('HTTP/1.1 502 Bad Gateway\r\n\r\n');
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return {
    port: (server.address() as AddressInfo).port,
    asked,
    close: () => {
      server.close();
      server.closeAllConnections();
    },
  };
}
