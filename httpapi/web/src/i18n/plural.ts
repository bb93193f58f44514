type Forms = Partial<Record<Intl.LDMLPluralRule, string>> & { other: string };

/**
 * Returns a function that selects the CLDR plural form of a count in a language, and replaces
 * "#" in it with the formatted count.
 */
export function pluralizer(language: string, type: Intl.PluralRuleType = 'cardinal') {
  const rules = new Intl.PluralRules(language, { type });
  const numbers = new Intl.NumberFormat(language);
  return (count: number, forms: Forms) =>
    (forms[rules.select(count)] ?? forms.other).replace('#', numbers.format(count));
}
