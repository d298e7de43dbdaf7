// What the pages know as `mure/v1`: the JSON of the schema, so that a field which is not there is found before a browser misses it.
import type { MessageJsonType } from '@bufbuild/protobuf';
import type { Control } from '../../../target/schema/mure/v1/control_pb.js';

export type * from '../../../target/schema/mure/v1/control_pb.js';
export type * from '../../../target/schema/mure/v1/explain_pb.js';
export type * from '../../../target/schema/mure/v1/objects_pb.js';
export type * from '../../../target/schema/mure/v1/overview_pb.js';
export type * from '../../../target/schema/mure/v1/spec_pb.js';
export type * from '../../../target/schema/mure/v1/streams_pb.js';
export type * from '../../../target/schema/mure/v1/usage_pb.js';

type Methods = { [M in keyof typeof Control.method as Capitalize<M>]: (typeof Control.method)[M] };

export type Method = keyof Methods;
export type Request<M extends Method> = MessageJsonType<Methods[M]['input']>;
export type Answer<M extends Method> = MessageJsonType<Methods[M]['output']>;
