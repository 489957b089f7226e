import Testing

@testable import Builder

/// The output of builds whose steps run at the same time.
@Suite(.timeLimit(.minutes(15))) struct BuildProgressTests {
    /// The earlier step may need what the later one holds: a place among those that run, or the lock of a cache.
    @Test func aLaterStepThatWritesMuchDoesNotWaitForAnEarlierOne() async {
        let progress = BuildProgress(["first\n", "second\n"])
        let piece = String(repeating: "x", count: 64 << 10)
        for _ in 0..<100 { await progress.say(piece, 1) }
        await progress.say("the reason\n", 1)
        await progress.say("done\n", 0)
        for instruction in 0...1 { progress.finish(instruction) }
        progress.end()
        var output = ""
        while let text = await progress.next() { output += text }
        #expect(output.hasPrefix("first\ndone\nsecond\n[output clipped]\nx"))
        #expect(output.hasSuffix("xthe reason\n"))
        #expect(output.utf8.count < 2 << 20)
    }
}
