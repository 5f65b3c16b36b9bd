// Kubernetes' CEL: expressions are type-checked, evaluated on JSON and stopped at a cost limit.
export type { CelResult, CompileOptions, CompileResult } from "./cel.ts";
export { Cel, CelProgram } from "./cel.ts";
export { EvaluationFailure } from "./runtime/failure.ts";
export type { CelType } from "./cel-type.ts";
export { typeOfDefinition } from "./definition-type.ts";
export type { OpenApiSchema } from "./schema-type.ts";
export { occurrencesMax, typeOfSchema } from "./schema-type.ts";
export { celValueOf, jsonOfCelValue } from "./values.ts";
export type { AuthorizerSource } from "./library/authorizer.ts";
export { CelAuthorizer, CelResourceCheck } from "./library/authorizer.ts";
export { expressionCostMax, expressionsCostMax } from "./limits.ts";
export { isBase64, isDate, isDateTime, isDuration, isUuid } from "./string-formats.ts";
export { isRequestUri } from "./library/urls.ts";
export { compileDeviceSelector, deviceVariables } from "./device-selector.ts";
