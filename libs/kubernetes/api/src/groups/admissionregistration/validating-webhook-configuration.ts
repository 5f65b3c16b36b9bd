// The strategy of ValidatingWebhookConfiguration.
import type { ValidatingWebhookConfiguration } from "../../gen/admissionregistration-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { defaultWebhook, validateWebhooks, webhookConfigurationPrinter } from "./webhooks.ts";

export const validatingWebhookStrategy = defineStrategy<ValidatingWebhookConfiguration>({
  hasGeneration: true,
  allowUnconditionalUpdate: false,
  validate: validateWebhooks,
  defaults({ webhooks }) {
    for (const webhook of webhooks ?? []) defaultWebhook(webhook);
  },
  printer: webhookConfigurationPrinter,
});
