extension Projection {
    /// The objects that came, went or got another value, sorted by ID.
    ///
    /// - Parameter former: an earlier copy of this projection.
    public func changes(since former: Projection) -> [(id: String, old: Value?, new: Value?)] {
        guard edition != former.edition else { return [] }
        var changes: [(id: String, old: Value?, new: Value?)] = []
        let earlier = former.entries
        var next = 0
        for entry in entries {
            while next < earlier.count, earlier[next].id < entry.id {
                changes.append((earlier[next].id, earlier[next].value, nil))
                next += 1
            }
            guard next < earlier.count, earlier[next].id == entry.id else {
                changes.append((entry.id, nil, entry.value))
                continue
            }
            if entry.edition > former.edition, earlier[next].value != entry.value {
                changes.append((entry.id, earlier[next].value, entry.value))
            }
            next += 1
        }
        for gone in earlier[next...] { changes.append((gone.id, gone.value, nil)) }
        return changes
    }
}
