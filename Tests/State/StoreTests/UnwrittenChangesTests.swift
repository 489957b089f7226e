import Testing

@testable import Store

@Suite struct UnwrittenChangesTests {
    @Test func aBusyManagerWritesRarely() {
        #expect(FlushLimits.pause(after: .milliseconds(1), rows: 5) < FlushLimits.delay)
        #expect(FlushLimits.pause(after: .milliseconds(1), rows: 1_000) == .seconds(10))
        #expect(FlushLimits.pause(after: .seconds(60), rows: 1) == .seconds(10))
    }

    /// Each write of a key stayed in memory for as long as the database could not be written.
    @Test func changesThatCannotBeWrittenForLongGiveWayToTheWholeState() {
        let write = RowWrite(part: "kv", id: [1], row: [1])
        var changes = UnwrittenChanges()
        changes.add([], Array(repeating: write, count: FlushLimits.mostRows))
        let few = changes.take()
        changes.putBack(few)
        #expect(!changes.isAll && changes.rowWrites.count == FlushLimits.mostRows)
        changes.add([], [write])
        let many = changes.take()
        changes.putBack(many)
        #expect(changes.isAll && changes.rowWrites.isEmpty)
    }
}
