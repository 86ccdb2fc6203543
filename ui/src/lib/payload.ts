// The executors that accept only a payload for a run, and what the payload replaces.
const replaced = new Map([
  ['gcppubsub', 'Data'],
  ['grpc', 'Request body'],
  ['http', 'Request body'],
  ['kafka', 'Message'],
  ['nats', 'Message'],
  ['rabbitmq', 'Message'],
]);

/** Undefined if the executor also takes variables and arguments. */
export const payloadLabel = (executor: string) => replaced.get(executor);
