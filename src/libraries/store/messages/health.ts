/** The messages of gRPC's health service (grpc.health.v1). */
import { enumerated, type MessageType, message, text } from './field.ts';
import type { HeaderResponse } from './kv.ts';

export const ServingStatus = { UNKNOWN: 0, SERVING: 1, NOT_SERVING: 2, SERVICE_UNKNOWN: 3 } as const;

export const HealthRequest = message({ service: text(1) });

/** The server gives every response a header. This one has no field for it, so it is not sent. */
export type HealthResponse = HeaderResponse & { status?: number | undefined };
export const HealthResponse: MessageType<HealthResponse> = message({ status: enumerated(1, ServingStatus) });
