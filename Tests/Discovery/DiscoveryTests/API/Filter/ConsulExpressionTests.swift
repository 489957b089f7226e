import DockerAPI
import HTTP
import Testing

@testable import Discovery

@Suite struct ConsulExpressionTests {
    @Test(arguments: ["(", "a**", "a{1000}b{1000}c", String(repeating: "a", count: 513)])
    func anInvalidOrLargeExpressionIsABadRequest(pattern: String) {
        let error = #expect(throws: HTTPError.self) { try RegularExpression(consul: pattern) }
        #expect(error?.status == .badRequest && error?.message.hasPrefix("the regular expression is") == true)
    }
}
