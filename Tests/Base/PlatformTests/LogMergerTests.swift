import Platform
import Testing

@Suite struct LogMergerTests {
    @Test(arguments: [1, -1]) func linesWaitForTheSlowestSource(direction: Int) {
        var merger = LogMerger<String, Int, Int>(isReversed: direction < 0) { $0 * direction }
        merger.add([1, 4, 9])
        merger.add([2, 3])
        merger[watermarkOf: "a"] = 9 * direction
        merger[watermarkOf: "b"] = 3 * direction
        #expect(merger.takeDue() == [1, 2, 3])
        #expect(merger.slowestSources == ["b"])
        merger.add([5])
        merger[watermarkOf: "b"] = nil
        #expect(merger.takeFirst() == 4)
        #expect(merger.takeDue() == [5, 9])
        #expect(merger.takeFirst() == nil)
    }

    @Test func linesOfTheSameTimeKeepTheirOrder() {
        var merger = LogMerger<Int, Int, (time: Int, text: String)> { $0.time }
        merger.add([(1, "a"), (1, "b")])
        merger.add([(0, "first"), (1, "c")])
        #expect(merger.takeDue().map(\.text) == ["first", "a", "b", "c"])
    }
}
