import HTTP
import Images
import Platform
import Synchronization
import TestSupport
import Testing

@testable import Engine

/// scenarios.md, "Images and registries", row 5: what fails before the first line is an error of its own, later the last line.
@Suite(.timeLimit(.minutes(15))) struct ProgressFeedTests {
    private func lines(_ response: HTTPResponse) async throws -> [String] {
        String(decoding: try await response.body.collect(upTo: 1 << 20), as: UTF8.self).split(
            whereSeparator: \.isNewline
        )
        .map(String.init)
    }

    @Test func aFailureBeforeTheFirstLineIsThrown() async throws {
        await #expect(throws: ImageError.self) {
            _ = try await ProgressFeed.response { _ in throw ImageError(.notFound, "manifest unknown") }
        }
    }

    @Test func aLaterFailureIsTheLastLine() async throws {
        let response = try await ProgressFeed.response { feed in
            feed.put(ProgressLine("Pulling from web", id: "1"))
            throw ImageError(.corrupt, "layer damaged")
        }
        #expect(response.status == .ok)
        #expect(
            try await lines(response) == [
                "{\"id\":\"1\",\"progressDetail\":{},\"status\":\"Pulling from web\"}",
                "{\"error\":\"layer damaged\",\"errorDetail\":{\"message\":\"layer damaged\"}}",
            ])
    }

    @Test func barsThatNobodySawAreReplaced() async throws {
        let response = try await ProgressFeed.response { feed in
            for done in 0...100 { feed.put(ProgressLine("Downloading", id: "a", Int64(done) * 10_000, of: 1_000_000)) }
            feed.put(ProgressLine("Download complete", id: "a"))
        }
        // The work had ended, or had not, when the first lines were taken: the last bar and the end are always there.
        let lines = try await lines(response).suffix(2)
        #expect(
            lines.first?.contains("\"progress\":\"[==================================================] 1MB/1MB\"")
                == true, "\(lines)")
        #expect(lines.last == "{\"id\":\"a\",\"progressDetail\":{},\"status\":\"Download complete\"}")
    }

    @Test func theWorkEndsWhenItsAnswerIsGone() async throws {
        let isCancelled = Mutex(false)
        var response: HTTPResponse? = try await ProgressFeed.response { feed in
            feed.put(ProgressLine("begun"))
            do { try await Task.sleep(for: .seconds(600)) } catch { isCancelled.withLock { $0 = true } }
        }
        #expect(response?.status == .ok)
        response = nil
        try await eventually { isCancelled.withLock { $0 } }
    }

    @Test func sizesAreWrittenAsDockerDoes() {
        #expect(ProgressLine("", id: "a", 1_536_000, of: 12_345_678).progress?.hasSuffix("] 1.536MB/12.35MB") == true)
        #expect(ProgressLine("", id: "a", 0, of: 0).progress?.hasPrefix("[>  ") == true)
    }
}
