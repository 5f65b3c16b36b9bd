// Generated from proto/ (package pluginregistration) by libs/platform/wire/gen. Do not edit; change the .proto and run `npm run gen`.
import { definitions } from "../external-definitions.ts";

export type InfoRequest = {

};
export const InfoRequest = definitions.message<InfoRequest>(".pluginregistration.InfoRequest");

export type PluginInfo = {
  readonly type: string;
  readonly name: string;
  readonly endpoint: string;
  readonly supportedVersions: readonly string[];
};
export const PluginInfo = definitions.message<PluginInfo>(".pluginregistration.PluginInfo");

export type RegistrationStatus = {
  readonly pluginRegistered: boolean;
  readonly error: string;
};
export const RegistrationStatus = definitions.message<RegistrationStatus>(".pluginregistration.RegistrationStatus");

export type RegistrationStatusResponse = {

};
export const RegistrationStatusResponse = definitions.message<RegistrationStatusResponse>(".pluginregistration.RegistrationStatusResponse");

export const Registration = {
  GetInfo: definitions.method<InfoRequest, PluginInfo>("/pluginregistration.Registration/GetInfo"),
  NotifyRegistrationStatus: definitions.method<RegistrationStatus, RegistrationStatusResponse>("/pluginregistration.Registration/NotifyRegistrationStatus"),
};
