const { ListFormat } = Intl;

/** Replaces `Intl.ListFormat` in the bundle, so that the Unicode data is only loaded on use. */
export class LateListFormat {
  readonly #options: ConstructorParameters<typeof ListFormat>;

  constructor(...options: ConstructorParameters<typeof ListFormat>) {
    this.#options = options;
  }

  format(list: Iterable<string>): string {
    return new ListFormat(...this.#options).format(list);
  }
}
