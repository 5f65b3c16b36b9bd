// The strategy of MutatingWebhookConfiguration.
import type { MutatingWebhookConfiguration } from "../../gen/admissionregistration-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { defaultWebhook, validateWebhooks, webhookConfigurationPrinter } from "./webhooks.ts";

export const mutatingWebhookStrategy = defineStrategy<MutatingWebhookConfiguration>({
  hasGeneration: true,
  allowUnconditionalUpdate: false,
  validate: validateWebhooks,
  defaults({ webhooks }) {
    for (const webhook of webhooks ?? []) {
      defaultWebhook(webhook);
      webhook.reinvocationPolicy ??= "Never";
    }
  },
  printer: webhookConfigurationPrinter,
});
