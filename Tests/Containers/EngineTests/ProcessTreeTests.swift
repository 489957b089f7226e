import Testing

@testable import Engine

struct ProcessTreeTests {
    @Test("descendants are found level by level, also in a table that is in disorder")
    func descendants() {
        let parents: [Int32: Int32] = [10: 1, 11: 10, 12: 10, 13: 12, 20: 1, 30: 31, 31: 30]
        #expect(ProcessTree.descendants(of: 10, parents) == [11, 12, 13])
        #expect(ProcessTree.descendants(of: 13, parents) == [])
        // Numbers that are given anew while the table is read can close a circle.
        #expect(ProcessTree.descendants(of: 30, parents).count <= parents.count + 2)
    }
}
