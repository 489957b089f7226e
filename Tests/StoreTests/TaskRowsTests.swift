import Model
import Platform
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
}
