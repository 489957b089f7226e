import Foundation
import Platform
import TestSupport
import Testing

@Suite(
    .enabled(
        if: Probe.canCreateNetworkNamespaces && Probe.hasProgram("runc") && Probe.hasProgram("conmon"),
        "needs root, network namespaces, runc and conmon"))
struct StoryTests {
    /// Stories wait for more than half of their time, so this many keep two processors busy.
    private static let lanes = 5

    private static let skipped = Story.all.filter { !$0.lacking.isEmpty }
        .map { "\($0.name) needs \($0.lacking.joined(separator: " and "))" }

    /// Each lane takes the longest story that is left, so that all lanes end at about the same time.
    @Test func storiesPass() async {
        var queue = Story.all.filter(\.lacking.isEmpty).sorted { $0.seconds < $1.seconds }
        await withTaskGroup(of: Int.self) { group in
            func startNext(in lane: Int) {
                guard let story = queue.popLast() else { return }
                group.addTask {
                    await Self.check(story, subnet: "10.79.\(lane)")
                    return lane
                }
            }
            for lane in 0..<Self.lanes { startNext(in: lane) }
            while let lane = await group.next() { startNext(in: lane) }
        }
    }

    /// Skipped where stories cannot run, so that the summary names them.
    @Test(.enabled(if: skipped.isEmpty, "\(skipped.joined(separator: ", "))"))
    func everyScriptRuns() throws {
        let folder = "Tests/Stories/"
        let scripts = try FileManager.default.contentsOfDirectory(atPath: Story.repository + "/" + folder).filter {
            let text = try String(contentsOfFile: Story.repository + "/" + folder + $0, encoding: .utf8)
            return text.contains("/lib\"\n") && !text.contains("\n# long form only")
        }
        #expect(Set(scripts.map { folder + $0 }) == Set(Story.all.map(\.script).filter { $0.hasPrefix(folder) }))
    }

    private static func check(_ story: Story, subnet: String) async {
        let begin = ContinuousClock.now
        var processorSeconds = 0.0
        do {
            let output = try await story.run(subnet: subnet)
            let times = output.stderrText.trimmed.lines.last?.words ?? []
            processorSeconds = times.compactMap { Double($0) }.reduce(0, +)
            #expect(
                output.status.isSuccess,
                "\(story.script):\n\(output.stdoutText.suffix(6000))\n\(output.stderrText.suffix(4000))")
        } catch {
            Issue.record("\(story.name): FAILED: \(error)")
        }
        let seconds = (ContinuousClock.now - begin).components.seconds
        print("story \(story.name) took \(seconds) s, and \(Int(processorSeconds)) s of processor time")
    }
}
