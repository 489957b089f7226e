/**
 * Objects of one kind by their ID. Sorted and grouped lists are computed when they are asked for, once for each change.
 * @template {{ID: string}} T
 */
export class Collection {
  /** @param {(a: T, b: T) => number} order */
  constructor(order) {
    this.order = order;
    /** @type {Map<string, T>} */
    this.byID = new Map();
    /** @type {T[] | undefined} */
    this.sorted = undefined;
    /** @type {Map<(object: T) => unknown, Map<unknown, T[]>>} */
    this.groups = new Map();
  }

  /** @param {{Set?: T[], Removed?: string[]}} change */
  apply(change) {
    for (const object of change.Set ?? []) this.byID.set(object.ID, object);
    for (const id of change.Removed ?? []) this.byID.delete(id);
    this.sorted = undefined;
    this.groups.clear();
  }

  /** @param {string | undefined} id */
  get(id) {
    return this.byID.get(id ?? '');
  }

  all() {
    this.sorted = this.sorted ?? [...this.byID.values()].sort(this.order);
    return this.sorted;
  }

  /**
   * The objects for which `field` gives `value`, in order.
   * @param {(object: T) => unknown} field Must be the same function each time, because it identifies the index.
   * @param {unknown} value
   * @returns {T[]}
   */
  where(field, value) {
    let index = this.groups.get(field);
    if (!index) {
      index = new Map();
      for (const object of this.all()) {
        const group = index.get(field(object));
        if (group) group.push(object);
        else index.set(field(object), [object]);
      }
      this.groups.set(field, index);
    }
    return index.get(value) ?? [];
  }
}
