// Kubernetes' CEL: expressions are type-checked, evaluated on JSON and stopped at a cost limit.
export type { CelOptions, CelResult, CompileOptions, RunOptions } from "./cel.ts";
export { Cel, CelProgram } from "./cel.ts";
export { EvaluationFailure } from "./engine.ts";
export type { CelType } from "./cel-type.ts";
export { celTypeName } from "./cel-type.ts";
export { typeOfDefinition } from "./definition-type.ts";
export type { OpenApiSchema } from "./schema-type.ts";
export { escapeFieldName, typeOfSchema } from "./schema-type.ts";
export { celValueOf, jsonOfCelValue } from "./values.ts";
export type { AuthorizerQuestion, AuthorizerSource } from "./library/authorizer.ts";
export { CelAuthorizer, CelResourceCheck } from "./library/authorizer.ts";
export { expressionCostMax, expressionsCostMax } from "./limits.ts";
