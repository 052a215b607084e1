// The protocol's own suite. Its subscription cases stay off: replog has no subscriptions.
import { runConformanceTests } from "@durable-streams/server-conformance-tests";

runConformanceTests({ baseUrl: process.env.WRITE_URL });
