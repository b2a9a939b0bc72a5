/**
 * The part of SPDY/3.1 that a command with `directStdin` needs. Over a WebSocket, only protocol version 5 can end the input,
 * and the API server, which translates that version, reports a lost node as exit code 0. SPDY it passes through.
 */
import type { Duplex } from 'node:stream';
import { constants, deflateRawSync } from 'node:zlib';

/** The first word of a frame. That of a data frame is the ID of its stream. */
export const FRAME = { open: 0x80030001, reply: 0x80030002, reset: 0x80030003, ping: 0x80030006 };
const HEADER_BYTES = 8;
const MAX_DATA_BYTES = 32 * 1024;
const ZLIB_HEADER = Buffer.of(0x78, 0x9c);

/** In the order of the channels. A client's streams have odd IDs. */
const STREAMS = ['stdin', 'stdout', 'stderr', 'error'];
export const streamIdOf = (channel: number): number => 2 * channel + 1;
const [STDIN, STATUS] = [streamIdOf(0), streamIdOf(3)];

interface Frame {
  head: number;
  body: Buffer;
  /** The sender ends the stream. */
  isLast?: boolean;
}

function word(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}

export const encodeFrame = ({ head, body, isLast = false }: Frame): Buffer =>
  Buffer.concat([word(head), word((Number(isLast) << 24) + body.length), body]);

export function readFrames(socket: Duplex, onFrame: (frame: Frame) => void): void {
  let pending: Buffer = Buffer.alloc(0);
  socket.on('data', (chunk: Buffer) => {
    pending = Buffer.concat([pending, chunk]);
    while (pending.length >= HEADER_BYTES) {
      const end = HEADER_BYTES + pending.readUIntBE(5, 3);
      if (pending.length < end) return;
      onFrame({
        head: pending.readUInt32BE(0),
        isLast: (pending.readUInt8(4) & 1) === 1,
        body: pending.subarray(HEADER_BYTES, end),
      });
      pending = pending.subarray(end);
    }
  });
}

/** The headers of all streams form one zlib stream, which need not use SPDY's dictionary. */
function encodeOpening(type: string, channel: number): Buffer {
  const headers = Buffer.concat([
    word(1),
    ...['streamtype', type].flatMap((text) => [word(text.length), Buffer.from(text)]),
  ]);
  const packed = deflateRawSync(headers, { finishFlush: constants.Z_SYNC_FLUSH });
  const noParentOrPriority = Buffer.alloc(6);
  return encodeFrame({
    head: FRAME.open,
    body: Buffer.concat([
      word(streamIdOf(channel)),
      noParentOrPriority,
      ...(channel === 0 ? [ZLIB_HEADER] : []),
      packed,
    ]),
  });
}

/** Opens the streams of a command on an upgraded connection, and sends all of its input. Never rejects. */
export function runSpdyStreams(
  socket: Duplex,
  {
    input,
    onData,
    pingMs,
  }: { input: Buffer; onData: (channel: number, data: Buffer) => void; pingMs: number },
): Promise<{ isClean: boolean }> {
  const pings = setInterval(
    () => socket.write(encodeFrame({ head: FRAME.ping, body: word(1) })),
    pingMs,
  ).unref();
  let [isClean, replies] = [false, 0];
  readFrames(socket, ({ head, body, isLast }) => {
    // The server drops data for a stream that it has not accepted yet.
    if (head === FRAME.reply && (replies += 1) === STREAMS.length) sendInput(socket, input);
    if (head <= STATUS) onData((head - 1) / 2, body);
    isClean ||= head === STATUS;
    if (head === STATUS ? isLast : head === FRAME.reset && body.subarray(0, 4).equals(word(STATUS)))
      socket.destroy();
  });
  socket.write(Buffer.concat(STREAMS.map(encodeOpening)));
  return new Promise((resolve) => {
    socket
      .on('error', () => undefined)
      .on('end', () => socket.destroy())
      .on('close', () => {
        clearInterval(pings);
        resolve({ isClean });
      });
  });
}

function sendInput(socket: Duplex, input: Buffer): void {
  for (let at = 0; at < input.length; at += MAX_DATA_BYTES)
    socket.write(encodeFrame({ head: STDIN, body: input.subarray(at, at + MAX_DATA_BYTES) }));
  socket.write(encodeFrame({ head: STDIN, body: Buffer.alloc(0), isLast: true }));
}
