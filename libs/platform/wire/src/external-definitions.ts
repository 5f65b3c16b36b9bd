// The codecs behind the generated modules of external protocols.
import { externalApis } from "./gen/descriptors.ts";
import { ProtoDefinitions } from "./proto-definitions.ts";

export const definitions = new ProtoDefinitions(externalApis);
