/// The trees of a `Catalog`. Nodes and services hold their instances, so that a change searches and copies few others.
enum CatalogTrees {
    struct Node: TreeElement {
        let treeKey: CatalogName
        var record: NodeRecord
        /// Of the last change of the node, its services or its checks.
        var index: UInt64 = 0
        var instances = OrderedTree<Placed>()

        static func precedes(_ left: CatalogName, _ right: CatalogName) -> Bool { left < right }
    }

    /// A name that at least one instance has.
    struct Service: TreeElement {
        let treeKey: CatalogName
        /// As it was spelled first.
        let name: String
        /// Of the last change of any instance.
        var index: UInt64 = 0
        var instances = OrderedTree<Served>()
        /// How many instances have each tag.
        var tags: [String: Int] = [:]
        /// The instance that came last: others are mostly like it, and share what it has.
        var latest: InstanceRecord?

        static func precedes(_ left: CatalogName, _ right: CatalogName) -> Bool { left < right }

        /// Adds or replaces an instance, and returns whether the service's tags have changed.
        mutating func put(_ record: InstanceRecord) -> Bool {
            let former = instances.put(Served(record: record))?.record.service.tags
            guard former != record.service.tags else { return false }
            latest = record
            // In this order, so that a tag that stays is never gone.
            let hasNewTags = count(record.service.tags, by: 1)
            return count(former ?? [], by: -1) || hasNewTags
        }

        /// - Returns: whether its tags are others than before.
        mutating func count(_ tags: [String], by change: Int) -> Bool {
            guard !tags.isEmpty else { return false }
            var isNews = false
            for tag in Set(tags) {
                let number = (self.tags[tag] ?? 0) + change
                isNews = isNews || number == 0 || number == change
                self.tags[tag] = number == 0 ? nil : number
            }
            return isNews
        }
    }

    /// An instance of one node, by its ID.
    struct Placed: TreeElement {
        let record: InstanceRecord

        var treeKey: CatalogName { record.id }
        static func precedes(_ left: CatalogName, _ right: CatalogName) -> Bool { left < right }
    }

    /// An instance of one service, by its node and ID.
    struct Served: CatalogPlaced {
        let record: InstanceRecord

        var treeKey: CatalogPlace { CatalogPlace(first: record.node.key, second: record.id) }
        func order(to place: CatalogPlace) -> Int {
            let order = record.node.key.order(to: place.first)
            return order == 0 ? record.id.order(to: place.second) : order
        }
    }

    /// A check of an instance by its node and ID, unless that is the usual one.
    struct Check: CatalogPlaced {
        let treeKey: CatalogPlace
        let serviceID: String
    }

    /// A node, or an instance with an address of its own, by its address.
    struct Address: CatalogPlaced {
        /// The address, the node, and the instance's ID where it is one.
        let treeKey: CatalogPlace
    }
}

/// An element with a place in the order of names. Comparing places copies no names, which is most of the work of a
/// search.
protocol CatalogPlaced: TreeElement where TreeKey == CatalogPlace {
    /// Below zero if it comes before the place.
    func order(to place: CatalogPlace) -> Int
}

extension CatalogPlaced {
    static func precedes(_ left: CatalogPlace, _ right: CatalogPlace) -> Bool { left < right }
    static func precedes(_ element: Self, key: CatalogPlace) -> Bool { element.order(to: key) < 0 }
    func order(to place: CatalogPlace) -> Int { treeKey.order(to: place) }
}

extension OrderedTree {
    /// Transforms all elements, in order.
    func map<Value>(_ transform: (Element) -> Value) -> [Value] {
        var values: [Value] = []
        values.reserveCapacity(count)
        visit {
            values.append(transform($0))
            return true
        }
        return values
    }
}

extension OrderedTree where Element: CatalogPlaced {
    /// The elements whose place begins so, in order.
    func all(below first: CatalogName) -> [Element] {
        var found: [Element] = []
        visit(from: CatalogPlace(first: first)) { element in
            guard element.treeKey.first == first else { return false }
            found.append(element)
            return true
        }
        return found
    }
}
