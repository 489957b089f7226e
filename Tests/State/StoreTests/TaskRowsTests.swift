import Model
import Platform
import TestSupport
import Testing

@testable import Store

@Suite struct TaskRowsTests {
    private func row(_ bytes: [UInt8]) throws -> Row<ClusterTask> {
        TableSchema.typed(try TaskRows.decode(bytes, version: 5), ClusterTask.self)
    }

    /// Names that look like the member, quotes and brackets in strings, and members of that name further down.
    @Test(arguments: ["web", #""Spec":{"#, "Spec", #"\"}]{["#, "\\", "ä"]) func aRowIsWhatWasWritten(text: String)
        throws
    {
        for image in ["a:1", "b:1", "a:1"] {
            var task = makeTask("t1", service: "s", slot: 1)
            task.serviceName = text
            task.labels = [text: text]
            task.spec.containerSpec?.image = image
            task.spec.containerSpec?.env = [text]
            task.networksAttachments = [.init(network: .init(id: "n", name: text), addresses: [])]
            let bytes = try ObjectCoding.encode(task)
            let made = try row(bytes)
            task.version = ObjectVersion(index: 5)
            #expect(made.object == task)
            #expect(made.encoded == bytes)
            #expect(made.hash == RowHash.of(made, in: ClusterTask.table))
        }
    }

    @Test func bytesThatAreNoTaskAreRefused() throws {
        let bytes = try ObjectCoding.encode(makeTask("t1", service: "s", slot: 1))
        _ = try row(bytes)
        for length in 0..<bytes.count { #expect(throws: StoreError.self) { try row(Array(bytes[..<length])) } }
        for text in [#"{"Spec":1}"#, #"{"Spec":"#, #"{"Spec":{}}"#, "[]", "}}", #"{"Spec":{}"#, "\"\\"] {
            #expect(throws: StoreError.self) { try row(Array(text.utf8)) }
        }
    }

    private func running(_ number: Int) -> ClusterTask {
        var task = makeTask("task\(number)", service: "s", slot: number, node: "node\(number)")
        task.createdAt = start + .nanoseconds(number)
        task.updatedAt = start + .seconds(number)
        task.notBefore = start + .milliseconds(number)
        task.version = ObjectVersion(index: UInt64(number))
        task.networksAttachments = (1...3).map { network in
            .init(network: .init(id: "n\(network)", name: "net"), addresses: ["10.0.\(network).\(number)/24"])
        }
        task.status = TaskStatus(
            timestamp: start + .seconds(number), state: .running,
            containerStatus: .init(containerID: "c\(number)", pid: number))
        return task
    }

    @Test func tasksOfOneServiceShareTheirText() throws {
        let texts = try [1, 12, 200].map { try ObjectCoding.encode(running($0)) }
        let rows = try texts.map(row)
        #expect(rows.map(\.encoded) == texts)
        let pattern = try #require(rows[0].pattern?.text)
        #expect(rows.allSatisfy { $0.pattern?.text === pattern })
    }

    /// The digests of managers agree only if each keeps the bytes that the leader wrote, whichever version that was.
    @Test(arguments: [
        (#""Slot":1,"#, #""Later":{"ID":"task1","Slot":12},"Slot":1.0,"#), (#""ID":"task1""#, #""ID": "\u0074ask1""#),
        (#"{"CreatedAt""#, #"{"UpdatedAt":"2027-01-15T09:00:01+01:00","CreatedAt""#), (#""PID":1"#, #""PID":1e0"#),
    ]) func textOfAnotherVersionStaysAsItIs(old: String, new: String) throws {
        let usual = String(decoding: try ObjectCoding.encode(running(1)), as: UTF8.self)
        let (before, after) = usual.cut(bytes: old)
        let bytes = Array((String(before) + new + String(try #require(after))).utf8)
        let made = try row(bytes)
        #expect(made.encoded == bytes && made.object.id == "task1")
    }

    /// Makes the rows of two tasks, so that their pattern is a template as long as the caller keeps them.
    private func template(image: String, _ change: (inout ClusterTask) -> Void = { _ in }) throws -> (
        rows: [Row<ClusterTask>], next: ClusterTask
    ) {
        let tasks = [1, 2, 345].map { number in
            var task = running(number)
            task.spec.containerSpec?.image = image
            change(&task)
            return task
        }
        return (try tasks.prefix(2).map { try row(ObjectCoding.encode($0)) }, tasks[2])
    }

    private func templateReads(_ task: ClusterTask, like row: Row<ClusterTask>) throws -> ClusterTask? {
        let common = try #require(row.pattern?.text as? TaskPattern).common
        let bytes = try ObjectCoding.encode(task)
        let spec = try #require(TaskRows.range(ofSpecIn: bytes))
        let rest = Array(bytes[..<spec.lowerBound] + [UInt8(ascii: "0")] + bytes[spec.upperBound...])
        return common.templates.read(SplitText(rest: rest, position: spec.lowerBound, common: common))?.task
    }

    @Test func aTemplateReadsTheThirdTaskOfAService() throws {
        let (rows, next) = try template(image: "third:1")
        #expect(try templateReads(next, like: rows[0]) == next)
        var other = next
        other.status.state = .failed
        #expect(try templateReads(other, like: rows[0]) == nil)
    }

    /// The leader orders new tasks by their nodes, so those of many services come in turns.
    @Test func servicesWithTheSameSpecificationKeepTheirTemplates() throws {
        let services = try (1...20).map { number in try template(image: "same:1") { $0.serviceID = "s\(number)" } }
        for (rows, next) in services { #expect(try templateReads(next, like: rows[0]) == next) }
    }

    /// The first `"NodeID":"node1"` of the text is a label, so the gap is cut there.
    @Test func aPatternWithAGapInALabelIsNoTemplate() throws {
        let (rows, _) = try template(image: "label:1") { ($0.nodeID, $0.labels) = ("node1", ["NodeID": "node1"]) }
        var task = rows[0].object
        task.labels = ["NodeID": "other"]
        #expect(try templateReads(task, like: rows[0]) == nil)
        let made = try row(ObjectCoding.encode(task)).object
        #expect(made.nodeID == "node1" && made.labels == ["NodeID": "other"])
    }

    /// Managers have different templates at the same entry, so their states agree only if templates change no result.
    @Test func damagedTextIsReadAsTheDecoderReadsIt() throws {
        let (rows, next) = try template(image: "damaged:1")
        let whole = try ObjectCoding.encode(next)
        let replacements = Array(#"0019azZT.-+:"\,} ä"#.utf8)
        var random = Seeded(60)
        var accepted = 0
        for _ in 0..<2_000 {
            var bytes = whole
            let place = Int.random(in: bytes.indices, using: &random)
            let byte = replacements[Int.random(in: replacements.indices, using: &random)]
            switch Int.random(in: 0..<3, using: &random) {
            case 0: bytes[place] = byte
            case 1: bytes.insert(byte, at: place)
            default: bytes.remove(at: place)
            }
            var expected = try? ObjectCoding.decode(ClusterTask.self, from: bytes)
            expected?.version = ObjectVersion(index: 5)
            let made = try? row(bytes)
            #expect(made?.object == expected, "\(String(decoding: bytes, as: UTF8.self))")
            #expect(made == nil || made?.encoded == bytes)
            if made != nil { accepted += 1 }
        }
        #expect(accepted > 200 && rows.count == 2)
    }

    @Test func changingACopyOfATaskLeavesTheRowAsItIs() throws {
        let made = try row(ObjectCoding.encode(running(1)))
        var copy = made.object
        copy.status.state = .failed
        copy.spec.containerSpec?.image = "other:1"
        #expect(made.object.status.state == .running && made.object.spec == running(1).spec && copy != made.object)
    }
}
