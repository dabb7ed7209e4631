import { expect, test } from 'vitest';
import { causeIn } from './log-cause.ts';

const node = `node:events:498
      throw er; // Unhandled 'error' event
      ^

Error: listen EADDRINUSE: address already in use 127.0.0.1:2379
    at Server.setupListenHandle [as _listen2] (node:net:1817:16)
Emitted 'error' event on Server instance at:
    at emitErrorNT (node:net:1796:8) {
  code: 'EADDRINUSE',
  syscall: 'listen'
}

Node.js v20.20.0`;

const java = `2026-01-02 10:00:00,000 [myid:1] - INFO  [main:QuorumPeerConfig@136] - Reading configuration from: zoo.cfg
Exception in thread "main" java.lang.RuntimeException: no quorum
	at org.apache.zookeeper.server.quorum.QuorumPeerMain.main(QuorumPeerMain.java:90)
Caused by: java.io.IOException: myid file is missing
	at org.apache.zookeeper.server.quorum.QuorumPeerConfig.setupMyId(QuorumPeerConfig.java:700)
	... 2 more`;

const python = `Traceback (most recent call last):
  File "server.py", line 1, in <module>
    import nowhere
ModuleNotFoundError: No module named 'nowhere'`;

const go = `{"level":"info","msg":"starting"}
{"level":"fatal","msg":"discovery failed","error":"listen tcp 127.0.0.1:2380: bind: address already in use","stacktrace":"main.main"}`;

test.each([
  ['Node.js', node, 'Error: listen EADDRINUSE: address already in use 127.0.0.1:2379'],
  ['Java', java, 'Caused by: java.io.IOException: myid file is missing'],
  ['Python', python, "ModuleNotFoundError: No module named 'nowhere'"],
  ['Go, as JSON', go, 'discovery failed: listen tcp 127.0.0.1:2380: bind: address already in use'],
  ['a panic', 'starting\npanic: nil map\n\ngoroutine 1 [running]:\nmain.main()\n\t/a.go:3', 'panic: nil map'],
  [
    'PostgreSQL',
    'LOG:  starting\nFATAL:  lock file "x.pid" already exists\nHINT:  Is another postmaster running?',
    'FATAL:  lock file "x.pid" already exists',
  ],
  [
    'RabbitMQ, in colour and with an empty last line of the message',
    '\u001b[38;5;160m2026-12-27 22:43:53.9+00:00 [error] <0.302.0> Partial partition detected\u001b[0m\n' +
      '\u001b[38;5;160m2026-12-27 22:43:53.9+00:00 [error] <0.302.0> \u001b[0m\n',
    '2026-12-27 22:43:53.9+00:00 [error] <0.302.0> Partial partition detected',
  ],
  ['a plain word', 'reading config\nconfig: no such shard: 7\nbye', 'config: no such shard: 7'],
  ['nothing that is known', 'one\ntwo\n\n', 'two'],
  ['nothing', '', ''],
])('the cause in a log: %s', (_what, log, cause) => {
  expect(causeIn(log)).toBe(cause);
});
