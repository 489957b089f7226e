import HTTP
import Synchronization

/// What an answer became for the last client, for all others who ask the same at that time.
final class LatestResponse: Sendable {
    private let latest = Mutex<(circumstances: DiscoveryAnswer.Circumstances, response: HTTPResponse)?>(nil)

    func response(
        _ circumstances: DiscoveryAnswer.Circumstances, _ make: () -> HTTPResponse
    ) -> HTTPResponse {
        latest.withLock { latest in
            if let latest, latest.circumstances == circumstances { return latest.response }
            let response = make().forMany()
            latest = (circumstances, response)
            return response
        }
    }
}
