/// The trees of a `Catalog`.
enum CatalogTrees {
    struct Node: TreeElement {
        var record: NodeRecord
        /// Of the last change of the node, its services or its checks.
        var index: UInt64

        var treeKey: CatalogName { record.key }
        static func precedes(_ left: CatalogName, _ right: CatalogName) -> Bool { left < right }
    }

    /// A name that at least one instance has.
    struct Service: TreeElement {
        let treeKey: CatalogName
        /// As it was spelled first.
        let name: String
        /// Of the last change of any instance.
        var index: UInt64
        var count = 0
        /// How many instances have each tag.
        var tags: [String: Int] = [:]
        /// The instance that came last: others are mostly like it, and share what it has.
        var latest: InstanceRecord?

        static func precedes(_ left: CatalogName, _ right: CatalogName) -> Bool { left < right }

        /// - Returns: whether its tags are others than before.
        mutating func count(_ tags: [String], by change: Int) -> Bool {
            count += change
            var isNews = false
            for tag in Set(tags) {
                let number = (self.tags[tag] ?? 0) + change
                isNews = isNews || number == 0 || number == change
                self.tags[tag] = number == 0 ? nil : number
            }
            return isNews
        }
    }

    /// An instance by its node and ID.
    struct Placed: CatalogPlaced {
        let record: InstanceRecord

        var treeKey: CatalogPlace { CatalogPlace(first: record.node.key, second: record.id) }
        func order(to place: CatalogPlace) -> Int {
            let order = record.node.key.order(to: place.first)
            return order == 0 ? record.id.order(to: place.second) : order
        }
        func isBelow(_ first: CatalogName) -> Bool { record.node.key == first }
    }

    /// An instance by its service, node and ID.
    struct Served: CatalogPlaced {
        let record: InstanceRecord

        var treeKey: CatalogPlace { CatalogPlace(first: record.name, second: record.node.key, third: record.id) }
        func order(to place: CatalogPlace) -> Int {
            var order = record.name.order(to: place.first)
            if order == 0 { order = record.node.key.order(to: place.second) }
            return order == 0 ? record.id.order(to: place.third) : order
        }
        func isBelow(_ first: CatalogName) -> Bool { record.name == first }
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
    /// Whether its place begins so.
    func isBelow(_ first: CatalogName) -> Bool
}

extension CatalogPlaced {
    static func precedes(_ left: CatalogPlace, _ right: CatalogPlace) -> Bool { left < right }
    static func precedes(_ element: Self, key: CatalogPlace) -> Bool { element.order(to: key) < 0 }
    func order(to place: CatalogPlace) -> Int { treeKey.order(to: place) }
    func isBelow(_ first: CatalogName) -> Bool { treeKey.first == first }
}

extension OrderedTree where Element: CatalogPlaced {
    /// The elements whose place begins so, in order.
    func all(below first: CatalogName) -> [Element] {
        var found: [Element] = []
        visit(from: CatalogPlace(first: first)) { element in
            guard element.isBelow(first) else { return false }
            found.append(element)
            return true
        }
        return found
    }
}
