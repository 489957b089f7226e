import Model
import Platform
import TestSupport
import Testing

@testable import Store

/// Tasks as releases before 0.5.0 wrote them.
@Suite struct TaskJSONTests {
    private func row(_ bytes: [UInt8]) throws -> Row<ClusterTask> {
        try TaskJSON.row(bytes, version: 5)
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

    /// The command `objects-2` of an earlier leader, with names of members in strings, quotes and brackets.
    @Test(arguments: ["web", #""Status":{"#, "Status", #""UpdatedAt":"#, #"\"}],{["#, "\\", "ä", ""])
    func progressGivesTheTextOfTheWholeTask(text: String) throws {
        let store = Store()
        func apply(_ kind: String, _ write: ObjectsCommand.Write) throws {
            // These kinds have no author.
            let command = Command(kind: kind, payload: Array(ObjectsCommand.command([write]).payload.dropLast(4)))
            _ = try store.apply(index: store.applied.index + 1, term: 1, command: command.encoded)
        }
        var task = running(1)
        (task.labels, task.status.message) = ([text: text], text)
        task.spec.containerSpec?.env = [text]
        try apply("objects", .init(table: "task", id: task.id, expected: 0, object: ObjectCoding.encode(task)))
        (task.desiredState, task.status.error, task.updatedAt) = (.shutdown, text, start + .seconds(9))
        let status = String(decoding: try ObjectCoding.encode(task.status), as: UTF8.self)
        let progress = Array(
            #"{"DesiredState":"shutdown","Status":\#(status),"UpdatedAt":"\#(task.updatedAt)","Version":{"Index":1}}"#
                .utf8)
        var write = ObjectsCommand.Write(table: "task", id: task.id, expected: 1)
        for length in 0..<progress.count {
            write.progress = Array(progress[..<length])
            #expect(throws: StoreError.self) { try apply("objects-2", write) }
        }
        write.progress = progress
        #expect(throws: StoreError.self) { try apply("objects", write) }
        try apply("objects-2", write)
        #expect(try store.snapshot.row(.init(table: "task", id: task.id))?.encoded == ObjectCoding.encode(task))
        #expect(store.snapshot.get(ClusterTask.self, task.id)?.status == task.status && store.isSound())
    }

    @Test func damagedTextIsReadAsTheDecoderReadsIt() throws {
        let whole = try ObjectCoding.encode(running(345))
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
        #expect(accepted > 200)
    }

    @Test func changingACopyOfATaskLeavesTheRowAsItIs() throws {
        let made = try row(ObjectCoding.encode(running(1)))
        var copy = made.object
        copy.status.state = .failed
        copy.spec.containerSpec?.image = "other:1"
        #expect(made.object.status.state == .running && made.object.spec == running(1).spec && copy != made.object)
    }
}
