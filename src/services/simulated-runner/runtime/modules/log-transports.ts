/**
 * The transports of pino run in worker threads, which `thread-stream` starts. A simulated process gets this module in its place: it
 * adds each line to the node's log. The transport itself, which would format the lines or send them elsewhere, does not run.
 */
export const isThreadStream = (path: string): boolean => /[\\/]node_modules[\\/]thread-stream[\\/]index\.js$/.test(path);

export const THREAD_STREAM = `
module.exports = class ThreadStream extends require('node:events') {
  ready = true;
  writable = true;
  closed = false;
  destroyed = false;
  constructor() {
    super();
    setImmediate(() => this.emit('ready'));
  }
  write(line) {
    return process.stdout.write(line);
  }
  flush(done) {
    if (typeof done === 'function') process.nextTick(done);
  }
  end() {
    if (this.closed) return;
    Object.assign(this, { closed: true, destroyed: true, writable: false });
    process.nextTick(() => ['finish', 'close'].forEach((name) => this.emit(name)));
  }
  flushSync() {}
  ref() {}
  unref() {}
};`;
