import HTTP
import Testing

@testable import ManagerTestSupport

@Suite(.timeLimit(.minutes(15))) struct ServiceNameTests {
    @Test(arguments: [
        ("web", "web.test", 201), ("web", "php7.4", 201), ("web", "tasks.example", 201), ("web", "web.1", 400),
        ("web.1", "WEB", 400), ("web", "tasks.web", 400), ("tasks.web", "web", 400), ("web", "a..b", 400),
        ("web", "a.", 400), ("web", "a.-b", 400),
    ])
    func namesMayHaveDotsUnlessTheyClash(first: String, second: String, status: Int) async throws {
        try await TestAPI.run { api in
            _ = try await api.create(first)
            let answer = try await api.call(.post, "/services/create", TestAPI.service(second))
            #expect(answer.status == status, "\(answer.text)")
        }
    }
}
