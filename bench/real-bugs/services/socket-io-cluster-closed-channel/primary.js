import cluster from 'node:cluster';
import { fileURLToPath } from 'node:url';
import { setupPrimary } from '@socket.io/cluster-adapter';

const WORKERS = 3;
let isStopping = false;

setupPrimary();
cluster.setupPrimary({ exec: fileURLToPath(new URL('./worker.js', import.meta.url)), serialization: 'advanced' });
for (let i = 0; i < WORKERS; i++) cluster.fork();

cluster.on('exit', () => {
  if (!isStopping) cluster.fork();
});

process.once('SIGTERM', () => {
  isStopping = true;
  for (const worker of Object.values(cluster.workers)) worker.process.kill('SIGTERM');
});
