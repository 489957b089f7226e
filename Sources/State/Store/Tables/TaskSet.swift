public import Model

/// Tasks as of one state, sorted by id.
public struct TaskSet: Sendable {
    let rows: SortedMap<Table.Entry>

    /// Names this state of the tasks: as long as it is the same, no task came, went or changed. It may be another where none did. A
    /// reader that keeps only the stamp keeps no task in memory.
    public var stamp: UInt64 { rows.stamp }

    public var isEmpty: Bool { rows.isEmpty }

    public var tasks: some Sequence<ClusterTask> {
        rows.lazy.map { TableSchema.typed($0.row, ClusterTask.self).object }
    }

    /// Calls `body` with each task. Unlike `tasks`, it copies none of them.
    public func each(_ body: (ClusterTask) -> Void) {
        for entry in rows { body(TableSchema.typed(entry.row, ClusterTask.self).object) }
    }

    /// The tasks that `isIncluded` takes; the others are not copied.
    public func filter(_ isIncluded: (ClusterTask) -> Bool) -> [ClusterTask] {
        var tasks: [ClusterTask] = []
        each { if isIncluded($0) { tasks.append($0) } }
        return tasks
    }

    /// Whether `isWanted` takes any of the tasks; none is copied.
    public func contains(where isWanted: (ClusterTask) -> Bool) -> Bool {
        rows.contains { isWanted(TableSchema.typed($0.row, ClusterTask.self).object) }
    }

    /// The tasks that went, changed or came since an earlier state: as they were, and as they are. Both are sorted by id.
    ///
    /// - Parameter ids: tasks that count as changed in any case.
    public func difference(
        from former: TaskSet, including ids: Set<String> = []
    ) -> (old: [ClusterTask], new: [ClusterTask]) {
        var (old, new) = ([ClusterTask](), [ClusterTask]())
        var earlier = former.rows.makeIterator()
        var next = earlier.next()
        func task(_ entry: Table.Entry) -> ClusterTask { TableSchema.typed(entry.row, ClusterTask.self).object }
        for entry in rows {
            while let gone = next, gone.row !== entry.row, gone.key <= entry.key {
                old.append(task(gone))
                next = earlier.next()
            }
            if let same = next, same.row === entry.row {
                next = earlier.next()
                if ids.isEmpty || !ids.contains(entry.key) { continue }
                old.append(task(same))
            }
            new.append(task(entry))
        }
        if let next { old += [task(next)] + earlier.map(task) }
        return (old, new)
    }
}
