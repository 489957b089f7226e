import Synchronization
import Testing

@testable import clusterctl

struct ConsoleWarningTests {
    @Test func repeatedWarningsAreDroppedAndOtherLinesStay() {
        let written = Mutex<[UInt8]>([])
        let console = Console { _, bytes in written.withLock { $0 += bytes } }.withoutRepeatedWarnings
        for _ in 0..<2 {
            console.warn(of: ["a", "b"])
            console.warn("progress")
        }
        let text = String(decoding: written.withLock { $0 }, as: UTF8.self)
        #expect(text == "Warning: a\nWarning: b\nprogress\nprogress\n")
    }
}
