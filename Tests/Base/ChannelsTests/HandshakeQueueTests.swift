import Testing

@testable import Channels

@Suite struct HandshakeQueueTests {
    private typealias Queue = HandshakeQueue<Int>

    @Test func aFewAtATimeTheLatestFirst() {
        var queue = Queue()
        for number in 0..<100 { queue.add(number, at: .zero) }
        var (begun, late) = queue.take(at: .zero)
        #expect(begun == Array((100 - Queue.Limits.atOnce..<100).reversed()) && late.isEmpty)
        #expect(queue.take(at: .zero).begun.isEmpty)
        queue.add(100, at: .milliseconds(1))
        queue.end(wasSlow: false)
        queue.end(wasSlow: false)
        (begun, late) = queue.take(at: .milliseconds(1))
        #expect(begun == [100, 99 - Queue.Limits.atOnce] && late.isEmpty)
    }

    /// Who connects and says nothing keeps nobody out, until there are very many.
    @Test func silentOnesMakeRoom() {
        var queue = Queue()
        var begun = 0
        for number in 0..<1_000 { queue.add(number, at: .zero) }
        for _ in 0..<100 {
            let more = queue.take(at: .zero).begun.count
            begun += more
            for _ in 0..<more { queue.noteSlow() }
        }
        #expect(begun == Queue.Limits.underWay)
        for _ in 0..<10 { queue.end(wasSlow: true) }
        #expect(queue.take(at: .zero).begun.count == 10)
    }

    @Test func whoWaitedInVainIsClosed() {
        var queue = Queue()
        for number in 0..<50 { queue.add(number, at: .milliseconds(number)) }
        #expect(queue.take(at: .milliseconds(50)).begun.last == 50 - Queue.Limits.atOnce)
        let rest = Array(0..<50 - Queue.Limits.atOnce)
        #expect(queue.take(at: Queue.Limits.patience + .milliseconds(9)).late == Array(rest.prefix(9)))
        for _ in 0..<Queue.Limits.atOnce { queue.end(wasSlow: false) }
        let (begun, late) = queue.take(at: .seconds(60))
        #expect(begun.isEmpty && late == Array(rest.dropFirst(9)))
    }

    @Test func tooManyAreClosed() {
        var queue = Queue()
        for number in 0..<Queue.Limits.atOnce + Queue.Limits.waiting + 5 { queue.add(number, at: .zero) }
        #expect(queue.take(at: .zero).late == [0, 1, 2, 3, 4])
    }

    @Test func mostDescriptorsAreLeftToOthers() {
        var queue = Queue(descriptors: 1_024)
        for number in 0..<Queue.Limits.atOnce + 256 + 2 { queue.add(number, at: .zero) }
        #expect(queue.take(at: .zero).late == [0, 1])
    }
}
