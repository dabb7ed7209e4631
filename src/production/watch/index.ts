export type { TlsSettings } from '../../clusters/adapters/index.ts';
export {
  distinctServers,
  type EtcdAddress,
  etcdMembersAt,
  nodeAt,
  type PostgresAddress,
  parseEtcdAddress,
  parsePostgresAddress,
  parsePostgresAddresses,
  parseServerAddress,
  type RedisAddress,
  redisServersAt,
  type ServerAddress,
  serversAt,
} from '../../clusters/adapters/index.ts';
export type { Alert, Severity } from './alerts/alert.ts';
export { readAlerts, writeAlerts } from './alerts/alert-file.ts';
export { Alerting, type AlertingOptions, type FiringAlert, linkFrom, rulesWith } from './alerts/alerting.ts';
export type { AlertSilence, Receiver } from './alerts/delivery.ts';
export { type AlertGroup, jsonLines, logLines } from './alerts/formats.ts';
export { type Objective, ObjectiveWatch } from './alerts/objective.ts';
export { grafanaDashboard, prometheusRules } from './alerts/prometheus.ts';
export { httpReceiver, type ReceiverKind, receiverKinds } from './alerts/receivers.ts';
export type { AlertRule, Condition, Runbook, Threshold } from './alerts/rule.ts';
export { runbookText } from './alerts/runbook-text.ts';
export type { WatchedCluster } from './configuration/clusters.ts';
export { parseWatch, type WatchConfiguration } from './configuration/parse.ts';
export { watchReference } from './configuration/reference.ts';
export { watchSchema } from './configuration/schema.ts';
export type { About, Detector, Suspicion } from './detectors/detector.ts';
export {
  FENCE_DATABASE,
  FENCE_MEMBER,
  FENCE_REPLICAS,
  FENCE_STANDBY,
  FENCED,
  PAUSE_KEY,
  PAUSE_SYNCS,
  recoveryLeftovers,
} from './graph/fences.ts';
export { type AnsweringServer, type GraphServer, holdsData, isAnswering, type ReplicationGraph, replicationGraph } from './graph/graph.ts';
export { type Fork, lineageOf } from './graph/lineage.ts';
export { type Finding, findingOf, findTruth } from './graph/one-truth.ts';
export type { QuorumHealth } from './graph/quorum-health.ts';
export { STALE_MS, Staleness } from './graph/staleness.ts';
export { exitCodeOf, type State } from './graph/state.ts';
export { type HttpAddress, parseHttpAddress } from './http/access.ts';
export type { ClusterHealth, ConsensusHealth } from './http/health.ts';
export { metricsText } from './http/metrics.ts';
export type { PageBelief, PageCluster, PageServer, PageState } from './http/page-state.ts';
export { startWatchServer, type WatchServer, type WatchServerOptions } from './http/watch-server.ts';
export { clusterCollector } from './polling/cluster-collector.ts';
export { type Collected, type Collector, lookingAt } from './polling/collector.ts';
export type { Limits } from './polling/limits.ts';
export { createMonitor, EVERY_MS, type Listener, type Monitor, type MonitorOptions, TIMEOUT_MS } from './polling/monitor.ts';
export type { CanaryOperation, Measure, Observation, Trouble, TroubleKind } from './polling/observation.ts';
export { type Answer, hasAnswered, type Silence, type View } from './polling/view.ts';
export { incidentScenario } from './recording/incident-scenario.ts';
export { incidentTrace } from './recording/incident-trace.ts';
export { type Extract, type Gap, type Recording, readRecording } from './recording/read-recording.ts';
export { Recorder, type RecorderOptions } from './recording/recorder.ts';
export { DistributedKnowledgeMonitor } from './reported/knowledge-monitor.ts';
export { type Json, object } from './systems/ask-json.ts';
export { lookAtEtcd } from './systems/etcd/look-at-etcd.ts';
export { etcdWords } from './systems/etcd/words.ts';
export { type JsonFields, lookAtJson, patroniFields } from './systems/json/look-at-json.ts';
export { type LocalServer, localServers } from './systems/local-servers.ts';
export { lookAtNats } from './systems/nats/look-at-nats.ts';
export { lookAtPatroni } from './systems/patroni/look-at-patroni.ts';
export { standbysNeeded } from './systems/postgres/commit.ts';
export { lookAtPostgres } from './systems/postgres/look-at-postgres.ts';
export { StatusTable, statusStatements } from './systems/postgres/status-table.ts';
export { postgresWords } from './systems/postgres/words.ts';
export { lookAtRabbitmq } from './systems/rabbitmq/look-at-rabbitmq.ts';
export { lookAtRedis } from './systems/redis/look-at-redis.ts';
export { addressForms, watchedSystem, watchedSystems } from './systems/table.ts';
export type { Access, WatchedSystem } from './systems/watched-system.ts';
export { listed, type Words } from './systems/words.ts';
export { lookAtZooKeeper } from './systems/zookeeper/look-at-zookeeper.ts';
